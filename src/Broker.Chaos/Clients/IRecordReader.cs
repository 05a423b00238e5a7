namespace Broker.Chaos.Clients;

/// <summary>Reads what was assigned to it, each partition in order and from where the last poll ended.</summary>
internal interface IRecordReader : IMortal
{
    /// <summary>What has come by now; waits for the first record, and returns none when the time is over.</summary>
    /// <exception cref="InDoubtException">Something can't be read; this reader is of no use any more.</exception>
    Task<IReadOnlyList<ReadRecord>> PollAsync(TimeSpan wait);
}
