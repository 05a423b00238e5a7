using System.Buffers.Binary;
using Broker.Model;
using Broker.Server.Groups.Consumer;

namespace Broker.Server.Groups.Streams;

/// <summary>
/// Represents tasks as partitions, so that the consumer protocol's reconciliation and records serve streams groups. The
/// topic id is a 128-bit FNV-1a hash of the subtopology id, followed by one bit for the role. These ids are stored.
/// </summary>
internal static class TaskIds
{
    private static readonly UInt128 HashBasis = new(0x6c62272e07bb0142, 0x62b821756295c58d);
    private static readonly UInt128 HashPrime = new(0x1000000, 0x13b);

    /// <summary>The topic id of a subtopology's active tasks.</summary>
    public static TopicId KeyOf(string subtopology) =>
        IdOf(subtopology.Aggregate(HashBasis, (hash, unit) => unchecked((hash ^ unit) * HashPrime)) << 1);

    public static bool IsActive(PartitionId task) => UInt128.IsEvenInteger(BitsOf(task.Topic));

    public static PartitionId Active(PartitionId task) => task with { Topic = IdOf(BitsOf(task.Topic) & ~UInt128.One) };

    public static PartitionId Standby(PartitionId task) => task with { Topic = IdOf(BitsOf(task.Topic) | UInt128.One) };

    /// <summary>
    /// Which tasks a member may start. An active task has one owner, and a process has one copy of a task in either
    /// role, because its threads share the task's state directory.
    /// </summary>
    public static Predicate<PartitionId> FreeFor(ConsumerGroup group, ConsumerMember member)
    {
        HashSet<PartitionId>? taken = null;
        return task => !(taken ??= [.. group.Members.Values.SelectMany(BlockedBy)]).Contains(task);

        IEnumerable<PartitionId> BlockedBy(ConsumerMember other)
        {
            IEnumerable<PartitionId> held = other.Current.Assigned.Concat(other.Current.Revoking);
            return other.Id == member.Id ? []
                : other.Subscription.Process?.Id != member.Subscription.Process?.Id ? held.Where(IsActive)
                : held.Select(Active).Concat(held.Select(Standby));
        }
    }

    private static UInt128 BitsOf(TopicId id)
    {
        Span<byte> bytes = stackalloc byte[16];
        id.Value.TryWriteBytes(bytes, bigEndian: true, out _);
        return BinaryPrimitives.ReadUInt128BigEndian(bytes);
    }

    private static TopicId IdOf(UInt128 bits)
    {
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, bits);
        return new TopicId(new Guid(bytes, bigEndian: true));
    }
}
