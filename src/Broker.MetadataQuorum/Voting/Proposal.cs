namespace Broker.MetadataQuorum;

/// <summary>
/// Tracks an entry from its proposal until it is applied. DotNext attaches it to the index only, so the term shows
/// whether the applied entry is still the proposed one.
/// </summary>
internal sealed class Proposal(long term)
{
    private long _appliedAt;

    public long Term => term;

    /// <summary>True as soon as the entry may be in the log.</summary>
    public bool Written { get; set; }

    /// <summary>The entry's index once it was applied here, else 0.</summary>
    public long AppliedAt => Volatile.Read(ref _appliedAt);

    /// <summary>The entry was applied without effect, because it conflicts with an earlier one.</summary>
    public bool Contradicts { get; private set; }

    public void Applied(long index, long entryTerm, EntryEffect effect)
    {
        if (entryTerm == term && effect != EntryEffect.Known)
        {
            Contradicts = effect == EntryEffect.Contradicts;
            Volatile.Write(ref _appliedAt, index);
        }
    }
}
