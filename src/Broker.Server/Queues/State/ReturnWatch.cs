namespace Broker.Server.Queues.State;

/// <summary>
/// Notices a record that consumers keep returning uncounted, so that it never reaches the delivery limit. It follows
/// only the oldest returned record, which such a record becomes as the others finish. Not thread-safe.
/// </summary>
internal sealed class ReturnWatch(ShareLedger ledger)
{
    private const int MinReturns = 10;
    private const int MinDurationMs = 60_000;
    private const int MemoryMs = 600_000;

    private (long Offset, long Returns, long First, long Last) _oldest;

    /// <param name="first">The first offset of the returned records.</param>
    public void Add(long first, long uptime)
    {
        if (!IsFollowing(uptime) || first < _oldest.Offset)
            _oldest = (first, 1, uptime, uptime);
        else if (first == _oldest.Offset)
            (_oldest.Returns, _oldest.Last) = (_oldest.Returns + 1, uptime);
    }

    public bool IsLooping(long uptime) =>
        IsFollowing(uptime) && _oldest.Returns >= MinReturns && _oldest.Last - _oldest.First >= MinDurationMs;

    private bool IsFollowing(long uptime) => _oldest.Returns > 0 && uptime - _oldest.Last < MemoryMs
        && !ledger.IsFinished(_oldest.Offset, _oldest.Offset + 1);
}
