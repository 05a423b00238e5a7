using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Simulation.Time;

namespace Broker.Simulation.Worlds.Disasters.Applications;

/// <summary>What the applications have sent and seen, in any cluster. It checks what must hold at all times.</summary>
internal sealed class MessageLedger(World world)
{
    private readonly SimulatedTime _time = new(world.Queue, world.Queue.World);
    private readonly Dictionary<string, Message> _sent = [];
    private readonly Dictionary<(TopicPartition, long), string> _keys = [];
    private readonly HashSet<ProducerId> _producers = [];
    private readonly Dictionary<string, long> _numbers = [];

    public DateTimeOffset Now => _time.GetUtcNow();

    public int Count { get; private set; }

    public IEnumerable<Message> Sent => _sent.Values;

    /// <summary>The acknowledged records that no audit has found to be lost.</summary>
    public List<Message> Acknowledged { get; } = [];

    /// <summary>The transactions that no audit has checked.</summary>
    public List<Transaction> Transactions { get; } = [];

    /// <summary>By client, the cluster and the time of its last acknowledged record or commit.</summary>
    public Dictionary<string, (ClusterId Cluster, DateTimeOffset At)> Progress { get; } = [];

    /// <summary>False until the groups have committed, and once a disaster may have taken all their offsets.</summary>
    public bool HasCommits { get; set; }

    public Message NewMessage(TopicPartition partition, Transaction? transaction)
    {
        var message = new Message($"<key {_sent.Count}>", partition, transaction);
        return _sent[message.Key] = message;
    }

    public Transaction NewTransaction(string id)
    {
        Transactions.Add(new(id, _numbers[id] = _numbers.GetValueOrDefault(id) + 1));
        return Transactions[^1];
    }

    /// <summary>Sends a record until it has a final response, and notes an acknowledgement.</summary>
    public async Task<ErrorCode> ProduceAsync(
        Router router, Message message, ProducerId producer, short epoch, int sequence, short version)
    {
        ProduceRequest request = message.ToRequest(producer, epoch, sequence, Now);
        ProduceResponse.PartitionProduceResponse? result = null;
        ErrorCode error = await router.RetryAsync(async () => (result =
            (await router.ToLeaderAsync(message.Partition, () => request, version))?.Responses[0].PartitionResponses[0])
            ?.ErrorCode);
        message.WasRetried |= router.HasRetried;
        router.Process.Note(
            $"{message.Key} with {producer}/{epoch}/{sequence}: {message.Partition}@{result!.BaseOffset} {error}");
        if (error != ErrorCode.None)
            return error;

        (message.Offset, message.Cluster, message.AcknowledgedAt) = (result.BaseOffset, router.Responder, Now);
        Count++;
        Acknowledged.Add(message);
        Read(message.Partition, message.Offset, message.Key, isCommitted: false);
        if (message.Transaction is null)
            Progress[router.Name] = (router.Responder, Now);
        return error;
    }

    public void Committed(Transaction transaction, Router router)
    {
        (transaction.Cluster, transaction.CommittedAt) = Progress[router.Name] = (router.Responder, Now);
        transaction.WasRetried = router.HasRetried;
    }

    public void OffsetSeen(Router router, long number) =>
        Transactions.Find(each => each.Id == router.Name && each.Number == number)?.OffsetSeenIn = router.Responder;

    public void Issued(ProducerId producer)
    {
        if (!_producers.Add(producer))
            Violated($"ProducerIdReused: two producers have the id {producer}");
    }

    /// <param name="isCommitted">A <c>read_committed</c> consumer has got it.</param>
    public void Read(TopicPartition partition, long offset, string key, bool isCommitted)
    {
        if (!_keys.TryAdd((partition, offset), key) && _keys[(partition, offset)] is var earlier && earlier != key
            && !_sent[key].IsInDoubt)
        {
            Violated($"OffsetReused: {partition}@{offset} has held the records {earlier} and {key}");
        }

        if (isCommitted && _sent[key].Transaction is { MayBeCommitted: false } aborted)
            Violated($"AbortedRead: {partition}@{offset} is committed, although it belongs to the aborted {aborted}");
    }

    public void CommitMissing(Router router)
    {
        if (HasCommits)
            Violated($"CommitLost: the group {router.Name} has no offset");
    }

    public void Violated(string what) => world.Findings.Add(what);
}
