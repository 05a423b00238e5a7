using Broker.Model;
using Microsoft.Extensions.Logging;

namespace Broker.Replication;

/// <summary>
/// Notices two live processes with one broker id. After a power loss, a session with the old process seems to work for
/// half of the silence limit, so the overlap must last longer than that. Any thread.
/// </summary>
internal sealed partial class DuplicateProcesses(TimeSpan silenceLimit, TimeProvider time, ILogger log)
{
    private readonly Lock _gate = new();
    private readonly SortedDictionary<BrokerId, Overlap> _overlaps = [];

    /// <summary>The cause and the remedy; null if there is no duplicate.</summary>
    public string? Describe()
    {
        lock (_gate)
        {
            string[] reports = [.. _overlaps.Values.Where(IsRecent).Select(each => each.Report).OfType<string>()];
            return reports.Length == 0 ? null : string.Join(' ', reports);
        }
    }

    /// <summary>Call for each handshake and ping of <paramref name="caller"/>.</summary>
    /// <param name="running">The process that responds at that broker's address, if any.</param>
    public void Observe(PeerIdentity? running, PeerIdentity caller, string address)
    {
        if (running is null || running.Process == caller.Process)
            return;

        lock (_gate)
        {
            long now = time.GetTimestamp();
            Overlap overlap = _overlaps.GetValueOrDefault(caller.Broker) is { } known
                && known.Running == running.Process && IsRecent(known)
                    ? known with { Last = now }
                    : new Overlap(running.Process, now, now, null);
            if (overlap.Report is null && time.GetElapsedTime(overlap.First) >= silenceLimit * 0.8)
            {
                string report = $"A second process with the id of broker {caller.Broker} connects from {address}, with "
                    + (running.Incarnation == caller.Incarnation ? "a copy of its" : "another")
                    + " data directory. Stop it, or give it its own broker.id and an empty data.dir.";
                overlap = overlap with { Report = report };
                LogDuplicate(log, report);
            }

            _overlaps[caller.Broker] = overlap;
        }
    }

    private bool IsRecent(Overlap overlap) => time.GetElapsedTime(overlap.Last) < silenceLimit;

    [LoggerMessage(2342, LogLevel.Warning, "{Report}")]
    private static partial void LogDuplicate(ILogger log, string report);

    private sealed record Overlap(ProcessIncarnation Running, long First, long Last, string? Report);
}
