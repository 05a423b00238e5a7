using Broker.Model;

namespace Broker.Raft;

/// <summary>
/// The latest configuration known to be committed, followed by all later ones, which may still be truncated. The last
/// one is current, committed or not (§4.1). The list is never empty, and its indexes ascend.
/// </summary>
internal sealed class ConfigurationHistory
{
    private readonly List<ConfigurationEntry> _entries;

    public ConfigurationHistory(VoterSet first, in RaftStart start)
    {
        _entries = [start.Committed ?? new ConfigurationEntry(LogIndex.Zero, Configuration.Of(first))];
        Current = _entries[0].Configuration;
        foreach (ConfigurationEntry entry in start.Configurations ?? [])
            Append(entry);
    }

    /// <summary>The latest configuration.</summary>
    public Configuration Current { get; private set; }

    /// <summary>The index of the entry that holds <see cref="Current"/>, or 0 if there is none.</summary>
    public LogIndex Index => _entries[^1].Index;

    /// <summary>The latest configuration known to be committed, or the initial one.</summary>
    public ConfigurationEntry Committed => _entries[0];

    /// <summary>
    /// The members of every configuration that some replica may still use. A server that is being removed is included,
    /// because it must receive the entry that removes it.
    /// </summary>
    public IEnumerable<BrokerId> Members =>
        _entries.SelectMany(entry => entry.Configuration.Members).Distinct().Order();

    /// <summary>
    /// Whether the broker is a voter in any of these configurations. Until its removal is committed, a removed voter
    /// may be the only server that can win an election (§4.2.2).
    /// </summary>
    public bool MayLead(BrokerId broker)
    {
        foreach (ConfigurationEntry entry in _entries)
        {
            if (entry.Configuration.IsVoter(broker))
                return true;
        }

        return false;
    }

    public void Append(in ConfigurationEntry entry)
    {
        if (entry.Index <= Index)
            throw new RaftInvariantException($"Configuration {entry} is out of order: the latest is at index {Index}.");

        _entries.Add(entry);
        Current = entry.Configuration;
    }

    public void TruncateFrom(LogIndex from)
    {
        // The committed configuration stays, even if it came from a checkpoint that is ahead of the log.
        while (_entries.Count > 1 && Index >= from)
            _entries.RemoveAt(_entries.Count - 1);

        Current = _entries[^1].Configuration;
    }

    /// <summary>
    /// Discards the configurations before the latest committed one, since no truncation restores them.
    /// </summary>
    public void CommittedUpTo(LogIndex commit)
    {
        while (_entries.Count > 1 && _entries[1].Index <= commit)
            _entries.RemoveAt(0);
    }
}
