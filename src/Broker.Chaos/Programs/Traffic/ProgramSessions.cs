using Broker.Client;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Chaos.Programs.Traffic;

/// <summary>The group members and open transactions of each instance, as its requests show them. Thread-safe.</summary>
internal sealed class ProgramSessions
{
    private readonly Lock _gate = new();
    private readonly Dictionary<Member, int> _ownedPartitions = [];
    private readonly Dictionary<string, int> _openTransactions = [];
    private readonly Dictionary<string, JoinGroupRequest> _firstJoins = [];
    private readonly Dictionary<string, TimeSpan> _timeouts = [];

    /// <summary>The transactions that an exit left open, each with the number of ids that were known then.</summary>
    private readonly Dictionary<string, int> _leftOpen = [];

    /// <summary>The transactions that were left open, and whose ids the program has replaced by new ones.</summary>
    public (string Id, TimeSpan Timeout)[] Abandoned
    {
        get
        {
            lock (_gate)
            {
                return
                [
                    .. _leftOpen.Where(each => each.Value < _timeouts.Count)
                        .Select(each => (each.Key, _timeouts.GetValueOrDefault(each.Key))),
                ];
            }
        }
    }

    public string[] Groups
    {
        get
        {
            lock (_gate)
                return [.. _ownedPartitions.Keys.Select(member => member.Group).Distinct()];
        }
    }

    /// <summary>The first JoinGroup request, which claims no partitions. Null for the consumer protocol.</summary>
    public JoinGroupRequest? FirstJoinOf(string group)
    {
        lock (_gate)
            return _firstJoins.GetValueOrDefault(group);
    }

    /// <returns>The meaning that the message has because of earlier ones.</returns>
    public Moment Observe(KafkaExchange exchange)
    {
        int instance = exchange.Instance;
        lock (_gate)
        {
            switch (exchange.Request, exchange.Response)
            {
                case (JoinGroupRequest join, JoinGroupResponse { MemberId: { Length: > 0 } id }):
                    _firstJoins.TryAdd(join.GroupId, join);
                    _ownedPartitions.TryAdd(new(instance, join.GroupId, id), 0);
                    break;
                case (ConsumerGroupHeartbeatRequest { MemberId.Length: > 0, TopicPartitions: { } owned } beat, null):
                    Member member = new(instance, beat.GroupId, beat.MemberId);
                    int before = _ownedPartitions.GetValueOrDefault(member);
                    _ownedPartitions[member] = owned.Sum(topic => topic.Partitions.Count);
                    return _ownedPartitions[member] < before ? Moment.Rejoin : Moment.None;
                case (InitProducerIdRequest { TransactionalId: { } id } init, null):
                    _timeouts[id] = TimeSpan.FromMilliseconds(init.TransactionTimeoutMs);
                    _leftOpen.Remove(id);
                    break;
                case (ProduceRequest { TransactionalId: { } id }, null):
                    _openTransactions[id] = instance;
                    break;
                case (TxnOffsetCommitRequest offsets, null):
                    _openTransactions[offsets.TransactionalId] = instance;
                    break;
                case (EndTxnRequest end, EndTxnResponse { ErrorCode: ErrorCode.None }):
                    _openTransactions.Remove(end.TransactionalId);
                    break;
            }

            return Moment.None;
        }
    }

    /// <summary>Returns the ids of the transactions that an instance has left open by exiting.</summary>
    public string[] TakeOpenTransactions(int instance)
    {
        lock (_gate)
        {
            string[] ids = Take(_openTransactions, each => each.Value == instance);
            Array.ForEach(ids, id => _leftOpen[id] = _timeouts.Count);
            return ids;
        }
    }

    /// <summary>Aborts the open transactions of an instance that has exited, as their timeouts would.</summary>
    public async Task AbortTransactionsAsync(int instance, BrokerClient client, CancellationToken token)
    {
        foreach (string id in TakeOpenTransactions(instance))
            await SucceedsAsync(client.Transactions.FenceAsync(id, token));
    }

    /// <summary>Removes an instance from its groups, as its session timeouts would.</summary>
    /// <returns>Whether it was a member of any.</returns>
    public async Task<bool> ExpireMembersAsync(int instance, BrokerClient client, CancellationToken token)
    {
        bool[] removed = await Task.WhenAll(
            from member in Take(_ownedPartitions, each => each.Key.Instance == instance)
            select SucceedsAsync(
                client.Groups.RemoveMemberAsync(member.Group, new(member.Id, null, "", "", null), token)));
        return removed.Contains(true);
    }

    private static async Task<bool> SucceedsAsync(Task request)
    {
        try
        {
            await request;
            return true;
        }
        catch (Exception failure)
            when (failure is RequestException or UnreachableException or IOException or OperationCanceledException)
        {
            // The member has left, or the coordinator is unavailable and its own timeout applies.
            return false;
        }
    }

    private TKey[] Take<TKey>(Dictionary<TKey, int> from, Func<KeyValuePair<TKey, int>, bool> matches)
        where TKey : notnull
    {
        lock (_gate)
        {
            TKey[] keys = [.. from.Where(matches).Select(each => each.Key)];
            Array.ForEach(keys, key => from.Remove(key));
            return keys;
        }
    }

    private readonly record struct Member(int Instance, string Group, string Id);
}
