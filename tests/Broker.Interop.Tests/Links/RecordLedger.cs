using System.Collections.Concurrent;
using Broker.Chaos.Clients;
using Broker.Chaos.Workloads;
using Broker.Model;

namespace Broker.Interop.Tests.Links;

/// <summary>Every record that a client has seen acknowledged or has read. Thread-safe.</summary>
internal sealed class RecordLedger
{
    /// <summary>A poll with fewer records has probably reached the end of the logs.</summary>
    private const int Backlog = 100;

    private readonly ConcurrentDictionary<ReadRecord, bool> _records = [];

    /// <summary>The values of records. They only grow, so they also order the clients' operations.</summary>
    public ValueCounter Values { get; } = new();

    public void Add(TopicPartition partition, long? offset, long value) =>
        _records[new ReadRecord(partition, offset!.Value, value)] = true;

    /// <summary>Reads the partitions from their start until each record has been found at its offset.</summary>
    public async Task VerifyAsync(IClientLibrary library)
    {
        HashSet<ReadRecord> missing = [.. _records.Keys];
        await using IRecordReader reader = await library.CreateReaderAsync(
            missing.Select(record => record.Partition).Distinct().ToDictionary(each => each, _ => Position.Beginning));
        await Outcome.UntilAsync("no acknowledged record is lost", async () =>
        {
            // Producers keep writing, so an empty poll may never come.
            IReadOnlyList<ReadRecord> records;
            do
            {
                records = await reader.PollAsync(TimeSpan.FromSeconds(1));
                missing.ExceptWith(records);
            }
            while (records.Count >= Backlog);

            return missing.Count == 0 ? null : $"{missing.Count} are missing, such as {missing.First()}";
        });
    }
}
