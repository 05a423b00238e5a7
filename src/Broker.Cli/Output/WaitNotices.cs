namespace Broker.Cli.Output;

/// <summary>
/// Prints what a command is waiting for, once for each wait that lasts. A short one, as in a change of leader, is not
/// printed. Thread-safe.
/// </summary>
internal sealed class WaitNotices(TextWriter output, TimeProvider time)
{
    public const string Prefix = "broker: waiting for ";
    public const int MaxWaits = 100;

    /// <summary>Two unrelated retries are not a wait.</summary>
    private const int MinReports = 3;

    /// <summary>A wait is printed after this time, and has ended if it is not reported for as long.</summary>
    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(5);

    private readonly Dictionary<string, Wait> _waits = [];

    /// <summary>Call it repeatedly while the wait lasts.</summary>
    /// <param name="awaited">Completes "waiting for".</param>
    public void Report(string awaited)
    {
        lock (_waits)
        {
            long now = time.GetTimestamp();
            if (!_waits.TryGetValue(awaited, out Wait? wait) || HasEnded(wait))
            {
                foreach (string ended in _waits.Where(each => HasEnded(each.Value)).Select(each => each.Key).ToArray())
                    _waits.Remove(ended);
                if (_waits.Count == MaxWaits)
                    return;
                _waits[awaited] = wait = new(now);
            }

            wait.ReportedAt = now;
            if (wait.IsPrinted || ++wait.Reports < MinReports || time.GetElapsedTime(wait.StartedAt) < Delay)
                return;
            wait.IsPrinted = true;
        }

        output.WriteLine(Prefix + awaited);
    }

    private bool HasEnded(Wait wait) => time.GetElapsedTime(wait.ReportedAt) > Delay;

    private sealed record Wait(long StartedAt)
    {
        public long ReportedAt { get; set; }

        public int Reports { get; set; }

        public bool IsPrinted { get; set; }
    }
}
