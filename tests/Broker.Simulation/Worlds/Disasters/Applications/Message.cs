using System.Text;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;

namespace Broker.Simulation.Worlds.Disasters.Applications;

/// <summary>A record with a unique key, and its acknowledgement.</summary>
internal sealed class Message(string key, TopicPartition partition, Transaction? transaction)
{
    public string Key => key;

    /// <summary>The key as it is stored. No other bytes on a disk look like it.</summary>
    public byte[] Token { get; } = Encoding.UTF8.GetBytes(key);

    public TopicPartition Partition => partition;

    public Transaction? Transaction => transaction;

    public long Offset { get; set; }

    /// <summary>The cluster that has acknowledged it; empty until then.</summary>
    public ClusterId Cluster { get; set; }

    public DateTimeOffset AcknowledgedAt { get; set; }

    /// <summary>A replica may have a copy from an earlier attempt, which was never committed.</summary>
    public bool WasRetried { get; set; }

    /// <summary>
    /// A survivor had such a copy. The recovery keeps it at its offset, because it may have been committed, although
    /// the lost majority may have given that offset to another record.
    /// </summary>
    public bool IsInDoubt { get; set; }

    public ProduceRequest ToRequest(ProducerId producer, short epoch, int sequence, DateTimeOffset now)
    {
        using var batch = new RecordBatchBuilder();
        batch.Append(now.ToUnixTimeMilliseconds(), Token, new byte[40]);
        byte[] records = batch.Build(producer, epoch, sequence, isTransactional: transaction is not null).ToArray();
        var request = new ProduceRequest { Acks = -1, TimeoutMs = 1500, TransactionalId = transaction?.Id };
        request.TopicData.Add(new()
        {
            Name = partition.Topic,
            PartitionData = { new() { Index = partition.Partition, Records = records } },
        });
        return request;
    }

    public override string ToString() => $"record {key} at {partition}@{Offset}";
}
