using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Broker.TestRunner.Checkouts;

namespace Broker.TestRunner.Running;

/// <summary>A command in a session of its own, by which every process that it started can be found.</summary>
internal sealed partial class Session : IDisposable
{
    private const double TicksPerSecond = 100;

    private readonly Process _leader;
    private readonly string _times;

    /// <param name="log">Receives its output.</param>
    public Session(Checkout checkout, WorkItem item, string log)
    {
        _times = $"{log}.times";
        File.Delete(_times);
        // .NET ignores SIGPIPE, and a child would inherit that.
        var start = new ProcessStartInfo("setsid", [
            "env", "--default-signal=PIPE", checkout.PathOf("scripts/lib/test-session.sh"),
            item.Lane == Lane.Background ? "lowest" : "normal", log, _times, .. item.Command])
        {
            WorkingDirectory = checkout.Root,
        };
        foreach ((string name, string? value) in item.Environment)
        {
            if (value is null)
                start.Environment.Remove(name);
            else
                start.Environment[name] = value;
        }

        _leader = Process.Start(start)!;
    }

    /// <summary>Returns the exit code, or null if the command was killed at the limit.</summary>
    public async Task<int?> WaitAsync(TimeSpan limit, CancellationToken token)
    {
        try
        {
            await _leader.WaitForExitAsync(token).WaitAsync(limit, token);
            return _leader.ExitCode;
        }
        catch (TimeoutException)
        {
            Kill();
            return null;
        }
    }

    /// <summary>Of the command and the processes that it waited for. Zero unless it has ended by itself.</summary>
    public TimeSpan CpuTime() => TimeSpan.FromSeconds(
        Duration().Matches(File.Exists(_times) ? File.ReadAllText(_times) : "").Sum(match =>
            (60 * double.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture))
            + double.Parse(match.Groups[2].Value, CultureInfo.InvariantCulture)));

    /// <summary>Of the processes that are still running.</summary>
    public TimeSpan RunningCpuTime() => TimeSpan.FromSeconds(Members().SelectMany(id => StatOf(id).Skip(12).Take(2))
        .Sum(ticks => long.Parse(ticks, CultureInfo.InvariantCulture) / TicksPerSecond));

    /// <summary>The command lines of the processes that outlive the command.</summary>
    public async Task<List<string>> LeftoversAsync(CancellationToken token)
    {
        // A process that was just killed needs a moment to exit.
        for (int attempt = 0; attempt < 50 && Members().Count > 0; attempt++)
            await Task.Delay(100, token);
        return [.. Members().Select(id => $"{id} {Read($"/proc/{id}/cmdline").Replace('\0', ' ')}")];
    }

    public void Dispose()
    {
        Kill();
        _leader.Dispose();
        File.Delete(_times);
    }

    /// <summary>Repeats, because a process may start another one meanwhile.</summary>
    private void Kill()
    {
        // Until it has called setsid, the leader is not a member of its own session.
        _leader.Kill();
        for (int attempt = 0; attempt < 20 && Members() is { Count: > 0 } members; attempt++)
        {
            using Process kill = Process.Start(
                "bash", ["-c", """kill -9 "$@" 2>/dev/null""", "kill", .. members.Select(id => $"{id}")]);
            kill.WaitForExit();
        }
    }

    /// <summary>Without zombies, which nothing reaps in a container without an init process.</summary>
    private List<int> Members() =>
    [
        .. from folder in Directory.EnumerateDirectories("/proc")
           let name = Path.GetFileName(folder)
           where name.All(char.IsAsciiDigit)
           let id = int.Parse(name, CultureInfo.InvariantCulture)
           where StatOf(id) is [_, not ("Z" or "X"), _, _, var session, ..] && session == $"{_leader.Id}"
           select id,
    ];

    /// <summary>From the program's name on: state, parent, group and session, with the CPU time at 12 and 13.</summary>
    private static string[] StatOf(int id) => Read($"/proc/{id}/stat").Split(')')[^1].Split(' ');

    private static string Read(string path)
    {
        try
        {
            return File.ReadAllText(path);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return ""; // The process has exited, or belongs to another user.
        }
    }

    [GeneratedRegex(@"(\d+)m([\d.]+)s")]
    private static partial Regex Duration();
}
