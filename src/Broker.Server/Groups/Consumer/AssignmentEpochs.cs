using Broker.Model;

namespace Broker.Server.Groups.Consumer;

/// <summary>
/// The epochs in which a member received the partitions that it has owned since before its current epoch (KIP-1251).
/// Immutable, and compared by content.
/// </summary>
internal sealed class AssignmentEpochs : IEquatable<AssignmentEpochs>
{
    public static readonly AssignmentEpochs None = new([], 0);

    private readonly Dictionary<PartitionId, int> _epochs = [];

    public AssignmentEpochs(IEnumerable<(PartitionId Partition, int Epoch)> assigned, int memberEpoch)
    {
        foreach ((PartitionId partition, int epoch) in assigned.Where(each => each.Epoch < memberEpoch))
            _epochs[partition] = epoch;
    }

    /// <summary>Null unless the member has owned the partition since an earlier epoch.</summary>
    public int? Find(PartitionId partition) => _epochs.TryGetValue(partition, out int epoch) ? epoch : null;

    public bool Equals(AssignmentEpochs? other) => ReferenceEquals(this, other)
        || (other?._epochs.Count == _epochs.Count && _epochs.All(each => other.Find(each.Key) == each.Value));

    public override bool Equals(object? obj) => Equals(obj as AssignmentEpochs);

    public override int GetHashCode() => _epochs.Count;
}
