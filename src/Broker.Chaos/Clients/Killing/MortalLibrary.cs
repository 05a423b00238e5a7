using System.Collections.Immutable;
using Broker.Client;
using Broker.Model;

namespace Broker.Chaos.Clients.Killing;

/// <summary>
/// Another library, whose clients can be killed: brokers see connections that are closed, and whoever used the client
/// is told that nobody knows what came of it. Transactional producers are spared, the members whose offsets they commit
/// are not. Any thread.
/// </summary>
internal sealed class MortalLibrary(IClientLibrary library) : IClientLibrary
{
    private ImmutableList<Life> _living = [];

    public string Name => library.Name;

    public string? LacksGroups => library.LacksGroups;

    public string? LacksTransactions => library.LacksTransactions;

    public ClientOptions Connection => library.Connection;

    public IQueueLinks? Links => library.Links;

    public async Task<IRecordWriter> CreateWriterAsync() => Wrap(await library.CreateWriterAsync());

    public async Task<IRecordWriter> CreateUnbatchedWriterAsync() => Wrap(await library.CreateUnbatchedWriterAsync());

    public async Task<IRecordReader> CreateReaderAsync(IReadOnlyDictionary<TopicPartition, long> from)
    {
        IRecordReader reader = await library.CreateReaderAsync(from);
        return new Reader(reader, Begin(reader, endsInCalls: false));
    }

    public async Task<IGroupMember> CreateMemberAsync(string group, IEnumerable<string> topics)
    {
        IGroupMember member = await library.CreateMemberAsync(group, topics);
        return new Member(member, Begin(member, endsInCalls: false));
    }

    public ITransactor CreateTransactor(string id) => new Transactor(library.CreateTransactor(id));

    /// <summary>Kills half of all clients that there are: one, where there is only one.</summary>
    /// <returns>How many.</returns>
    public async Task<int> KillHalfAsync(Random dice)
    {
        Life[] living = [.. _living];
        dice.Shuffle(living);
        Life[] killed = living[..((living.Length + 1) / 2)];
        await Task.WhenAll(killed.Select(life => life.KillAsync()));
        return killed.Length;
    }

    private Writer Wrap(IRecordWriter writer) => new(writer, Begin(writer, endsInCalls: true));

    private Life Begin(IMortal client, bool endsInCalls)
    {
        Life life = new(client, endsInCalls, end => ImmutableInterlocked.Update(ref _living, all => all.Remove(end)));
        ImmutableInterlocked.Update(ref _living, all => all.Add(life));
        return life;
    }

    private sealed class Writer(IRecordWriter writer, Life life) : IRecordWriter
    {
        public Task<long?> SendAsync(TopicPartition partition, long value) =>
            life.CallAsync(() => writer.SendAsync(partition, value));

        public Task<long?> SendAsync(TopicPartition partition, long value, KeyValuePair<string, byte[]?>[] headers) =>
            life.CallAsync(() => writer.SendAsync(partition, value, headers));

        public ValueTask DisposeAsync() => life.DisposeAsync();
    }

    private class Reader(IRecordReader reader, Life life) : IRecordReader
    {
        public Task<IReadOnlyList<ReadRecord>> PollAsync(TimeSpan wait) => life.CallAsync(() => reader.PollAsync(wait));

        public ValueTask DisposeAsync() => life.DisposeAsync();
    }

    private sealed class Member(IGroupMember member, Life life) : Reader(member, life), IGroupMember
    {
        private readonly Life _life = life;

        public IGroupMember Inner => member;

        public IReadOnlyDictionary<TopicPartition, long> Uncommitted => member.Uncommitted;

        public Task CommitAsync() => _life.CallAsync(member.CommitAsync);

        public Task CommitInAsync(ITransaction transaction) =>
            _life.CallAsync(() => transaction.CommitOffsetsAsync(member));

        public void Settle() => member.Settle();

        public Task RewindAsync() => _life.CallAsync(member.RewindAsync);

        public Task<IReadOnlyDictionary<TopicPartition, long>> CommittedAsync(
            IEnumerable<TopicPartition> partitions) => _life.CallAsync(() => member.CommittedAsync(partitions));
    }

    private sealed class Transactor(ITransactor transactor) : ITransactor
    {
        public Task TransactAsync(Func<ITransaction, Task> act) =>
            transactor.TransactAsync(transaction => act(new Transaction(transaction)));

        public Task TransactAsync(IGroupMember member, Func<ITransaction, Task> act) =>
            transactor.TransactAsync(((Member)member).Inner, transaction => act(new Transaction(transaction)));

        public ValueTask DisposeAsync() => transactor.DisposeAsync();
    }

    private sealed class Transaction(ITransaction transaction) : ITransaction
    {
        public Task<long?> SendAsync(TopicPartition partition, long value) => transaction.SendAsync(partition, value);

        public Task CommitOffsetsAsync(IGroupMember member) => ((Member)member).CommitInAsync(transaction);
    }
}
