namespace Broker.Storage;

/// <summary>
/// Decides which records compaction keeps, since Storage does not parse entries. Each pass has one policy and calls it
/// from one thread at a time: first <see cref="TryMap"/> for the entries that no pass has mapped, then
/// <see cref="Clean"/> for those and all earlier entries, both in log order. Its creator disposes it.
/// </summary>
internal interface ICompactionPolicy : IDisposable
{
    /// <summary>
    /// The time after which another pass could drop something that this one has kept, without any new entry. In Unix
    /// milliseconds.
    /// </summary>
    long NextExpiry => long.MaxValue;

    /// <summary>
    /// Adds a data entry's keys to the key map. If they do not fit, it must add none of them and return false; the pass
    /// then ends before this entry.
    /// </summary>
    bool TryMap(in LogEntry entry);

    /// <summary>
    /// Decides what to keep of a data entry. The entry is valid during the call, and a replacement payload until the
    /// next call.
    /// </summary>
    /// <param name="entry">An entry that this pass or an earlier one has mapped.</param>
    /// <param name="isLast">True for the last mapped data entry, which must not be dropped entirely.</param>
    CompactionVerdict Clean(in LogEntry entry, bool isLast);

    /// <summary>Called before a cleaned segment replaces its originals. False ends the pass, and keeps them.</summary>
    ValueTask<bool> MayReplaceAsync() => new(true);

    /// <summary>Called once a cleaned segment has replaced its originals.</summary>
    void Replaced()
    {
    }
}
