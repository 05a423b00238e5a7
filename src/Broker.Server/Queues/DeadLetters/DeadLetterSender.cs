using System.Buffers.Binary;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol.Records;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Security;
using Broker.Server.Timing;
using Broker.Storage;

namespace Broker.Server.Queues.DeadLetters;

/// <summary>
/// Appends dead letters on the leader of the dead-letter partition. A peer request is the topic id, the partition
/// (big-endian) and one batch; the response is a <see cref="PartitionFault"/>. Thread-safe.
/// </summary>
internal sealed class DeadLetterSender(
    IClusterView cluster, PeerMesh mesh, HostedPartitions partitions, Authorizer authorizer, Deadlines deadlines)
{
    private const int TopicBytes = 16;
    private const int PrefixBytes = TopicBytes + sizeof(int);

    private static readonly PeerMethod Method = new(161);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    public void Serve() => mesh.Handle(Method, async (_, body, _) => new[] { (byte)await AppendAsync(body) });

    /// <summary>Returns why the group may not copy records between these topics, or null.</summary>
    public string? Denial(string group, string source, string target, ClusterImage image)
    {
        CallContext owner = DeadLetterOwner.Of(group, image);
        return authorizer.Allows(owner, AclOperation.Read, Resource.Topic(source))
            && authorizer.Allows(owner, AclOperation.Write, Resource.Topic(target))
                ? null
                : $"{owner.Principal}, who set {ShareConfigTable.DeadLetterTopic}, needs Read on topic '{source}' and "
                    + $"Write on topic '{target}'. Grant them, or set the config again as another user.";
    }

    /// <summary>Returns null once the batch is durable, or else the reason.</summary>
    public async Task<string?> SendAsync(TopicImage topic, int index, byte[] batch)
    {
        byte[] request = new byte[PrefixBytes + batch.Length];
        topic.Id.Value.ToByteArray().CopyTo(request, 0);
        BinaryPrimitives.WriteInt32BigEndian(request.AsSpan(TopicBytes), index);
        batch.CopyTo(request, PrefixBytes);

        BrokerId leader = cluster.LeaderOf(topic, index).Leader;
        PartitionFault fault = PartitionFault.NotLeader;
        if (leader == cluster.Self)
        {
            fault = await AppendAsync(request);
        }
        else if (leader != BrokerId.None)
        {
            PeerReply reply = await mesh.CallAsync(leader, Method, request, Timeout, CancellationToken.None);
            fault = reply.IsOk ? (PartitionFault)reply.Body.Span[0] : PartitionFault.TimedOut;
        }

        return fault switch
        {
            PartitionFault.None => null,
            PartitionFault.Policy => $"Dead-letter topic '{topic.Name}' is compacted or has relaxed durability, "
                + "so it could lose records. Use another topic.",
            PartitionFault.BacklogFull => $"Dead-letter topic '{topic.Name}' is full. Delete the records that you have "
                + $"handled with `broker topic delete-records`, or raise its {QueueConfigs.MaxBacklogBytes}.",
            _ => $"Dead-letter topic '{topic.Name}' is unavailable ({fault}).",
        };
    }

    // This skips max.message.bytes: a record that was accepted once must still fit with the added headers.
    private async Task<PartitionFault> AppendAsync(ReadOnlyMemory<byte> request)
    {
        var topic = new TopicId(new Guid(request.Span[..TopicBytes]));
        int index = BinaryPrimitives.ReadInt32BigEndian(request.Span[TopicBytes..]);
        if (partitions.Find(new PartitionId(topic, index)) is not { IsAttached: true } partition)
            return PartitionFault.NotLeader;
        if (partition.Settings.Compacts || partition.Settings.IsRelaxed)
            return PartitionFault.Policy;

        SharedBuffer buffer = SharedBuffer.Rent(request.Length - PrefixBytes);
        try
        {
            request.Span[PrefixBytes..].CopyTo(buffer.Span);
            if (partition.Settings.LogAppendTime)
                RecordBatchStamp.StampLogAppendTime(buffer.Span, deadlines.Time.GetUtcNow().ToUnixTimeMilliseconds());
            ProduceOutcome outcome = await partition.Begin(
                new ProduceBatch(buffer, 0, buffer.Length, Exclusive: false),
                RecordBatchHeader.Read(buffer.Span),
                new ProduceTerms(-1, deadlines.After(Timeout)));
            return outcome.Fault;
        }
        finally
        {
            buffer.Release();
        }
    }
}
