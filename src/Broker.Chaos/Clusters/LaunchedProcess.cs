using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;

namespace Broker.Chaos.Clusters;

/// <summary>
/// A child process in its own session, so that Ctrl-C does not reach it and signals reach all its descendants. Runs
/// brokers, the user's program and scenario commands. Needs Linux.
/// </summary>
internal sealed partial class LaunchedProcess : IDisposable
{
    private const int SignalExit = 128;
    private const int SigInt = 2;
    private const int SigKill = 9;
    private const int SigTerm = 15;
    private const int SigCont = 18;
    private const int SigStop = 19;
    private const int TailBytes = 2000;

    private const string Redirect = """[ -z "$0" ] || exec >>"$0" 2>&1;""";
    private const string Execute = """exec "$@" </dev/null 3<&-""";

    // Kills the process group when our end of standard input closes, which also happens if this process is killed.
    private const string Watchdog =
        """exec 3<&0; (setsid sh -c 'read _; kill -KILL "-$0"' $$ <&3 >/dev/null 2>&1 &);""";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly Process _process;
    private volatile bool _waitsForGroup;
    private volatile bool _isSignalled;

    /// <param name="command">The program and its arguments. No shell interprets them.</param>
    /// <param name="logFile">Both outputs are appended to it; null to inherit them.</param>
    /// <param name="environment">Variables to set, or with null to remove.</param>
    /// <param name="isDetached">Whether it and its descendants may outlive this process.</param>
    public LaunchedProcess(
        IEnumerable<string> command,
        string? logFile,
        IEnumerable<KeyValuePair<string, string?>>? environment = null,
        bool isDetached = false)
    {
        string script = Redirect + (isDetached ? "" : Watchdog) + Execute;
        ProcessStartInfo start = new("setsid", ["sh", "-c", script, logFile ?? "", .. command])
        {
            RedirectStandardInput = true,
        };
        foreach ((string name, string? value) in environment ?? [])
        {
            if (value is null)
                start.Environment.Remove(name);
            else
                start.Environment[name] = value;
        }

        _process = Process.Start(start)!;
        Id = _process.Id;
        Exited = WaitAsync();
    }

    public int Id { get; }

    /// <summary>Completes with the exit code.</summary>
    public Task<int> Exited { get; }

    public bool IsRunning => !Exited.IsCompleted;

    /// <summary>Its exit code, if it exited before it was stopped or killed.</summary>
    public int? OwnExit => IsRunning || _isSignalled ? null : Exited.Result;

    /// <summary>Also the code of a failure during a stop.</summary>
    public int? UnexpectedExit =>
        !IsRunning && Exited.Result != 0 && Exited.Result - SignalExit is not (SigInt or SigKill or SigTerm)
            ? Exited.Result
            : OwnExit;

    /// <summary>Whether the kernel reports a process of its group as stopped by a signal.</summary>
    public bool IsPaused => Directory.GetDirectories("/proc").Any(folder => StateInGroup(folder) is "T" or "t");

    /// <summary>The processes of its group, without zombies, which nothing reaps in a container without init.</summary>
    public IEnumerable<int> Group =>
        from folder in Directory.GetDirectories("/proc")
        where StateInGroup(folder) is not (null or "Z")
        select int.Parse(Path.GetFileName(folder), CultureInfo.InvariantCulture);

    /// <summary>How long the present threads have been ready to run, but without a CPU.</summary>
    public TimeSpan CpuWait => TimeSpan.FromTicks(Group.Sum(CpuWaitOf) / TimeSpan.NanosecondsPerTick);

    /// <exception cref="ClusterException">This machine cannot launch processes in this way.</exception>
    public static void CheckSupported(string purpose)
    {
        if (!OperatingSystem.IsLinux() || !Tool.Exists("sh") || !Tool.Exists("setsid"))
            throw new ClusterException($"{purpose} needs Linux, with sh and setsid (util-linux) on the PATH");
    }

    /// <summary>The last lines of a log file, for an error message.</summary>
    public static string Tail(string logFile)
    {
        if (new FileInfo(logFile) is not { Exists: true, Length: > 0 })
            return "it printed nothing";
        using FileStream file = new(logFile, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        file.Position = Math.Max(0, file.Length - TailBytes);
        using StreamReader reader = new(file);
        return $"{logFile} ends with:\n  {string.Join("\n  ", reader.ReadToEnd().Trim().Split('\n').TakeLast(8))}";
    }

    public void Pause() => Signal(SigStop);

    public void Resume() => Signal(SigCont);

    public Task KillAsync()
    {
        Signal(SigKill);
        _waitsForGroup = false;
        return Exited;
    }

    /// <summary>Sends SIGTERM. Returns false if the process had to be killed after the timeout.</summary>
    public async Task<bool> StopAsync(TimeSpan timeout)
    {
        Signal(SigCont);
        Signal(SigTerm);
        try
        {
            await Exited.WaitAsync(timeout);
            return true;
        }
        catch (TimeoutException)
        {
            await KillAsync();
            return false;
        }
    }

    /// <summary>
    /// Like <see cref="StopAsync"/>, but its descendants get the same time. A start script exits on SIGTERM at once,
    /// while the service that it started is still shutting down.
    /// </summary>
    public Task<bool> StopGroupAsync(TimeSpan timeout)
    {
        _waitsForGroup = true;
        return StopAsync(timeout);
    }

    public void Dispose() => KillAsync().GetAwaiter().GetResult();

    /// <summary>In nanoseconds. It is 0 on a kernel without scheduler statistics.</summary>
    private static long CpuWaitOf(int process) => Read(() => Directory.GetDirectories($"/proc/{process}/task"))?
        .Select(thread => Read(() => File.ReadAllText($"{thread}/schedstat")))
        .Sum(text => text?.Split(' ') is [_, var wait, ..] ? long.Parse(wait, CultureInfo.InvariantCulture) : 0) ?? 0;

    /// <summary>Null if the process or thread has exited.</summary>
    private static T? Read<T>(Func<T> read)
        where T : class
    {
        try
        {
            return read();
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private async Task<int> WaitAsync()
    {
        using (_process)
        {
            await _process.WaitForExitAsync().ConfigureAwait(false);
            while (_waitsForGroup && Group.Any())
                await Task.Delay(PollInterval).ConfigureAwait(false);
            _process.StandardInput.Close();
            return _process.ExitCode;
        }
    }

    /// <summary>The state of the process in this folder of /proc, or null if it is not in the group.</summary>
    private string? StateInGroup(string folder)
    {
        // The name in parentheses is followed by the state, the parent and the process group.
        string stat = char.IsAsciiDigit(folder[^1]) ? Read(() => File.ReadAllText($"{folder}/stat")) ?? "" : "";
        string[] fields = stat[(stat.LastIndexOf(')') + 1)..].Split(' ');
        return fields.Length > 3 && fields[3] == $"{Id}" ? fields[1] : null;
    }

    private void Signal(int signal)
    {
        if (IsRunning && signal is SigKill or SigTerm)
            _isSignalled = true;

        // The group does not exist until setsid has run.
        if (IsRunning && SendSignal(-Id, signal) != 0)
            SendSignal(Id, signal);
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int SendSignal(int process, int signal);
}
