using System.Diagnostics;
using System.Globalization;
using Broker.Chaos.Clusters;

namespace Broker.Chaos.Runs;

/// <summary>Prints a run's events, and a status line: in place on a terminal, and periodically elsewhere.</summary>
internal sealed class Progress(TextWriter output, bool isTerminal)
{
    private readonly long _started = Stopwatch.GetTimestamp();
    private readonly Lock _gate = new();

    /// <summary>The time between status lines that are not written to a terminal.</summary>
    public TimeSpan LogInterval { get; init; } = TimeSpan.FromSeconds(10);

    private string Elapsed
    {
        get
        {
            TimeSpan time = Stopwatch.GetElapsedTime(_started);
            return string.Create(CultureInfo.InvariantCulture, $"{(int)time.TotalHours}:{time:mm\\:ss}");
        }
    }

    /// <summary>Prints a line that stays.</summary>
    public void Say(string text) => Write(isTerminal ? $"\r{Elapsed}  {text}\e[K\n" : $"{Elapsed}  {text}\n");

    public async Task RunAsync(Func<string> status, CancellationToken until)
    {
        while (await Deadline.SleepAsync(isTerminal ? TimeSpan.FromSeconds(1) : LogInterval, until))
            Write(isTerminal ? $"\r{Elapsed}  {status()}\e[K" : $"{Elapsed}  {status()}\n");
        Say(status());
    }

    private void Write(string text)
    {
        try
        {
            lock (_gate)
                output.Write(text);
        }
        catch (IOException)
        {
            // The terminal has closed. Faults must still be healed.
        }
    }
}
