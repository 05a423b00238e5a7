using System.Collections.Concurrent;
using Broker.Chaos.Clients;
using Broker.Interop.Tests.Cluster;
using Broker.Model;

namespace Broker.Interop.Tests.Links;

/// <summary>
/// The clients of one application, which work until they are disposed: a producer and a consumer of some partitions,
/// and a group member and a transactional producer for the coordinator with each of those partition numbers.
/// </summary>
internal sealed class SteadyClients : IAsyncDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly string _name;
    private readonly IClientLibrary _library;
    private readonly LinkCluster _cluster;
    private readonly int[] _partitions;
    private readonly Task _running;

    /// <summary>By operation and partition: the ledger's value when the last successful attempt began.</summary>
    private readonly ConcurrentDictionary<(string Operation, int Partition), long> _succeeded = [];
    private readonly ConcurrentDictionary<(string Operation, int Partition), string> _errors = [];
    private volatile bool _isStopping;

    public SteadyClients(string age, IClientLibrary library, LinkCluster cluster, IEnumerable<int> partitions)
    {
        (_name, _library, _cluster, _partitions) = ($"{age}-{library.Name}", library, cluster, [.. partitions]);
        _running = Task.WhenAll(
        [
            UseAsync("write", _partitions, library.CreateWriterAsync, WriteAsync),
            UseAsync("read", _partitions, CreateReaderAsync, ReadAsync),
            .. _partitions.Select(i => UseAsync(
                "commit", [i], () => library.CreateMemberAsync(IdFor(i), [LinkCluster.Records]),
                member => CommitAsync(member, i))),
            .. _partitions.Select(i => UseAsync(
                "transact", [i], () => Task.FromResult(library.CreateTransactor(IdFor(i))),
                transactor => RepeatAsync("transact", i, value => TransactAsync(transactor, i, value)))),
        ]);
    }

    /// <summary>The error that last made the consumer give up and be replaced, or null.</summary>
    public string? ConsumerError { get; set; }

    private RecordLedger Ledger => _cluster.Ledger;

    /// <summary>The operations on these partitions that have not succeeded since the ledger had this value.</summary>
    public IEnumerable<string> StalledSince(long value, IEnumerable<int> partitions) =>
        _running.Exception is { } crash ? throw crash :
        from operation in (string[])["write", "read", "commit", "transact"]
        from partition in partitions
        where _succeeded.GetValueOrDefault((operation, partition), -1) < value
        let error = _errors.GetValueOrDefault((operation, partition), "no error")
        select $"{_name} cannot {operation} {partition}: {error}";

    public async ValueTask DisposeAsync()
    {
        _isStopping = true;

        // A client library that has deadlocked must not use up the time limit of the whole search.
        await _running.WaitAsync(TimeSpan.FromMinutes(3));
    }

    private static TopicPartition RecordsOf(int partition) => new(LinkCluster.Records, partition);

    private string IdFor(int coordinator) => Enumerable.Range(0, 1000).Select(number => $"{_name}-{number}")
        .First(id => Coordinators.PartitionOf(id, _cluster.Size) == coordinator);

    // A client is replaced only after an error that ends it, as an application would do.
    private async Task UseAsync<T>(string operation, int[] partitions, Func<Task<T>> create, Func<T, Task> use)
        where T : IAsyncDisposable
    {
        await Task.Yield();
        while (!_isStopping)
        {
            try
            {
                await using T client = await create();
                await use(client);
            }
            catch (Exception error) when (Outcome.IsClientError(error))
            {
                Array.ForEach(partitions, partition => _errors[(operation, partition)] = error.Message);
                ConsumerError = operation == "read" ? error.Message : ConsumerError;
                await Task.Delay(Pause);
            }
        }
    }

    private async Task RepeatAsync(string operation, int partition, Func<long, Task> attempt)
    {
        while (!_isStopping)
        {
            await AttemptAsync(operation, partition, attempt);
            await Task.Delay(Pause);
        }
    }

    private async Task AttemptAsync(string operation, int partition, Func<long, Task> attempt)
    {
        try
        {
            long value = Ledger.Values.Next();
            await attempt(value);
            Succeed(operation, partition, value);
        }
        catch (Exception error) when (Outcome.IsClientError(error))
        {
            _errors[(operation, partition)] = error.Message;
        }
    }

    private void Succeed(string operation, int partition, long value)
    {
        _succeeded.AddOrUpdate((operation, partition), value, (_, last) => Math.Max(last, value));
        _errors.TryRemove((operation, partition), out _);
    }

    private Task WriteAsync(IRecordWriter writer) => Task.WhenAll(_partitions.Select(i => RepeatAsync(
        "write", i, async value => Ledger.Add(RecordsOf(i), await writer.SendAsync(RecordsOf(i), value), value))));

    private Task<IRecordReader> CreateReaderAsync() =>
        _library.CreateReaderAsync(_partitions.ToDictionary(RecordsOf, _ => Position.End));

    private async Task ReadAsync(IRecordReader reader)
    {
        while (!_isStopping)
        {
            foreach (ReadRecord record in await reader.PollAsync(Pause))
            {
                Ledger.Add(record.Partition, record.Offset, record.Value);
                Succeed("read", record.Partition.Partition, record.Value);
            }
        }
    }

    private async Task CommitAsync(IGroupMember member, int coordinator)
    {
        while (!_isStopping)
        {
            await member.PollAsync(Pause);
            if (member.Uncommitted.Count > 0)
                await AttemptAsync("commit", coordinator, _ => member.CommitAsync());
            await Task.Delay(Pause);
        }
    }

    // A transaction spans several leaders, so that its coordinator has to reach other brokers.
    private async Task TransactAsync(ITransactor transactor, int coordinator, long value)
    {
        TopicPartition[] partitions =
            [.. _cluster.ConnectedTo(coordinator).Select(i => new TopicPartition(LinkCluster.Transactions, i))];
        long?[] offsets = [];
        await transactor.TransactAsync(async transaction =>
            offsets = await Task.WhenAll(partitions.Select(partition => transaction.SendAsync(partition, value))));
        foreach ((TopicPartition partition, long? offset) in partitions.Zip(offsets))
            Ledger.Add(partition, offset, value);
    }
}
