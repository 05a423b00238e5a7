using Broker.Model;
using Broker.Raft;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// Buffers the configuration entries that are appended to a group's log until they are passed to the core. Also holds
/// the committed configuration from the checkpoint, whose entry the log may no longer have. OWNER only.
/// </summary>
internal sealed class GroupConfigurations
{
    private readonly List<ConfigurationEntry> _unsaid = [];

    public void Appended(in LogEntry entry)
    {
        if (entry.Kind != EntryKind.Configuration)
            return;

        if (!ConfigurationCodec.TryDecode(entry.Payload.Span, out Configuration? configuration))
            throw new RaftInvariantException($"Entry {entry.Index} has an unreadable Raft configuration.");

        _unsaid.Add(new ConfigurationEntry(entry.Index, configuration));
    }

    /// <summary>The configuration from the checkpoint. The replay may yield the same entry again.</summary>
    public ConfigurationEntry? Restored { get; set; }

    /// <summary>At startup: returns the replayed configurations after <see cref="Restored"/>, in index order.</summary>
    public IReadOnlyList<ConfigurationEntry> TakeAll()
    {
        LogIndex known = Restored?.Index ?? LogIndex.Zero;
        ConfigurationEntry[] all = [.. _unsaid.Where(entry => entry.Index > known)];
        _unsaid.Clear();
        return all;
    }

    /// <summary>Passes the configurations that were just received to the core.</summary>
    public void Tell(RaftCore core)
    {
        foreach (ConfigurationEntry entry in _unsaid)
            core.ConfigurationAppended(entry);
        _unsaid.Clear();
        _unsaid.Capacity = 0;
    }
}
