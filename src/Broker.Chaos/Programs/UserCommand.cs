using System.Diagnostics;
using System.Text.RegularExpressions;
using Broker.Chaos.Clusters;
using Broker.Chaos.Reports;
using Broker.Protocol.Input;

namespace Broker.Chaos.Programs;

/// <summary>
/// The shell command of an option such as <c>--results</c>, which runs many times, one at a time. It may depend on the
/// program or the brokers, so an error during a fault is not final.
/// </summary>
/// <param name="folder">Holds the output of the last run.</param>
/// <param name="timeout">The limit of one run, after its input has ended.</param>
internal sealed partial class UserCommand(string option, string script, string folder, TimeSpan timeout)
{
    private const int MaxOutputBytes = 64 << 20;
    private const int NotExecutable = 126;
    private const int NotFound = 127;
    private const string Redirect = """exec sh -ec "$0" <"$1" >"$2" """;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private volatile LaunchedProcess? _process;

    public Dictionary<string, string?> Variables { get; init; } = [];

    /// <summary>Suspends the timeout while a fault blocks the program, for which the command may be waiting.</summary>
    public Func<bool> IsBlocked { get; init; } = () => false;

    /// <summary>Why the last run failed; null if it succeeded.</summary>
    public string? LastError { get; private set; }

    /// <summary>The error that makes the test inconclusive. The command does not run again.</summary>
    public string? Failure { get; private set; }

    /// <summary>How often it has run and failed, also if it has recovered since.</summary>
    public CommandRuns Runs { get; private set; } = new(option, 0, 0, null);

    public IEnumerable<int> Processes => _process is { IsRunning: true } process ? process.Group : [];

    private string OutputFile => Path.Combine(folder, $"{option.TrimStart('-')}.out");

    private string ErrorFile => Path.Combine(folder, $"{option.TrimStart('-')}.log");

    /// <summary>Matches <see cref="RecordIds.Placeholder"/>, but not the shell variable of that name.</summary>
    [GeneratedRegex(@"(?<!\$)\{id\}")]
    public static partial Regex IdPlaceholder();

    /// <summary>Marks the last run as failed.</summary>
    /// <param name="error">Continues the sentence "the command ...".</param>
    public void Reject(string error)
    {
        LastError = $"the {option} command {error}";
        Runs = Runs with { Failed = Math.Min(Runs.Failed + 1, Runs.Count), LastError = error };
    }

    /// <summary>Makes the last error final, or else this one.</summary>
    public void GiveUp(string error = "failed") => Failure ??= LastError ?? $"the {option} command {error}";

    /// <param name="id">Replaces <see cref="RecordIds.Placeholder"/> in the command.</param>
    /// <param name="input">The path of its standard input, and a task that ends with that input.</param>
    /// <returns>Its standard output, or null if it failed.</returns>
    public async Task<byte[]?> RunAsync(
        CancellationToken token, long? id = null, (string Path, Task Written)? input = null)
    {
        if (Failure is not null)
            return null;
        Runs = Runs with { Count = Runs.Count + 1 };
        File.WriteAllText(ErrorFile, "");
        File.WriteAllText(OutputFile, "");
        string text = id is null ? script : IdPlaceholder().Replace(script, $"{id}");
        using LaunchedProcess process =
            _process = new(["sh", "-c", Redirect, text, input?.Path ?? "/dev/null", OutputFile], ErrorFile, Variables);
        for (long started = Stopwatch.GetTimestamp(); process.IsRunning;)
        {
            await Task.WhenAny(process.Exited, Task.Delay(PollInterval, token));
            token.ThrowIfCancellationRequested();
            if (input is { Written.IsCompleted: false } || IsBlocked())
                started = Stopwatch.GetTimestamp();
            if (new FileInfo(OutputFile).Length + new FileInfo(ErrorFile).Length > MaxOutputBytes)
                return FailTooLarge();
            if (process.IsRunning && Stopwatch.GetElapsedTime(started) > timeout)
                return Fail($"did not exit within {Text.Of(timeout)} (--idle-timeout)", isFinal: true);
        }

        int code = await process.Exited;
        bool cannotRun = code is NotExecutable or NotFound;
        if (code != 0)
            return Fail($"exited with code {code}; {LaunchedProcess.Tail(ErrorFile)}", isFinal: cannotRun);
        LastError = null;
        using Stream output = File.OpenRead(OutputFile);
        return SmallFile.Read(output, MaxOutputBytes) ?? FailTooLarge();
    }

    private byte[]? FailTooLarge() => Fail($"printed more than {MaxOutputBytes >> 20} MiB", isFinal: true);

    private byte[]? Fail(string error, bool isFinal)
    {
        Reject(error);
        if (isFinal)
            GiveUp();
        return null;
    }
}
