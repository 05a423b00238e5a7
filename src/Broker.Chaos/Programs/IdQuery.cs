using System.Diagnostics;
using System.Text.RegularExpressions;
using Broker.Chaos.Clusters;
using Broker.Protocol.Input;

namespace Broker.Chaos.Programs;

/// <summary>Repeats a command that prints all ids so far, one per line. Thread-safe.</summary>
/// <param name="accept">Takes the lines and the time at which the command started. Returns an error, or null.</param>
internal sealed partial class IdQuery(UserCommand command, Func<long> clock, Func<string[], long, string?> accept)
    : IDisposable
{
    private const int MaxAttempts = 5;

    private readonly SemaphoreSlim _turn = new(1);
    private bool _hasPrinted;

    public TimeSpan Interval { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>Removes the header, borders, quotes and row count that SQL clients print by default.</summary>
    public static string[] LinesOf(string output)
    {
        string[] lines = output.Split(
            ['\n', '\r', '\uFEFF'], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        string[] cells = [.. lines.Where(line => !Decoration().IsMatch(line)).Select(line => line.Trim('|', ' ', '"'))];
        return cells is [var first, ..] && ColumnName().IsMatch(first) ? cells[1..] : cells;
    }

    /// <returns>Whether the command succeeded and its output was accepted.</returns>
    public async Task<bool> TryAsync(CancellationToken token)
    {
        await _turn.WaitAsync(token);
        try
        {
            long started = clock();
            if (await command.RunAsync(token) is not { } output)
                return false;

            // A shell pipeline hides the exit code of its first command.
            string[] lines = LinesOf(InputText.Decode(output, "its output"));
            string? error =
                lines is [] && _hasPrinted ? "printed no id, although it did before" : accept(lines, started);
            if (error is not null)
                command.Reject(error);
            _hasPrinted |= error is null && lines is not [];
            return error is null;
        }
        catch (InputException e)
        {
            command.Reject($"failed: {e.Message}");
            return false;
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Gets current ids for a verdict. If that keeps failing, the test is inconclusive.</summary>
    public async Task RequireAsync(CancellationToken token)
    {
        for (int attempt = 1; !await TryAsync(token) && command.Failure is null; attempt++)
        {
            if (attempt == MaxAttempts)
                command.GiveUp();
            else
                await Task.Delay(attempt * Interval, token);
        }
    }

    /// <summary>Repeats the command until the token is cancelled.</summary>
    public async Task PollAsync(CancellationToken until)
    {
        TimeSpan pause;
        do
        {
            // An expensive command must leave CPU time for the program.
            long started = Stopwatch.GetTimestamp();
            await TryAsync(until);
            pause = Interval * Math.Clamp(4 * Stopwatch.GetElapsedTime(started) / Interval, 1, 4);
        }
        while (await Deadline.SleepAsync(pause, until));
    }

    public void Dispose() => _turn.Dispose();

    [GeneratedRegex(@"\A(?:[-+=| ]+|\(\d+ \p{L}[\p{L} ]*\))\z")]
    private static partial Regex Decoration();

    [GeneratedRegex(@"\A(?:[\p{L}_]*(?:id|number|key|ref)|\?column\?)\z", RegexOptions.IgnoreCase)]
    private static partial Regex ColumnName();
}
