namespace Broker.Protocol.Admin.Replicas;

/// <summary>The reassignment of one partition.</summary>
/// <param name="From">Broker ids, with the preferred leader first.</param>
/// <param name="To">Broker ids, with the preferred leader first.</param>
/// <param name="Bytes">The size of all new replicas, as far as the brokers have reported it.</param>
/// <param name="BytesLeft">The part of that which is not copied yet.</param>
internal sealed record ReplicaChange(
    int Partition, IReadOnlyList<int> From, IReadOnlyList<int> To, long Bytes, long BytesLeft);
