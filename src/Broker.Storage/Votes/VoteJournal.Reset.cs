using Broker.Model;

namespace Broker.Storage;

/// <content>Recovery from the loss of a majority.</content>
internal sealed partial class VoteJournal
{
    /// <summary>Replaces a group's state, which drops its vote and every record of lost entries.</summary>
    internal void Reset(PartitionId group, GroupState state)
    {
        RecordBase(group, state.Mark);
        lock (_gate)
            Put(group, state);
    }
}
