using Broker.Chaos.Clients;
using Broker.Chaos.Clients.Killing;
using Broker.Client;
using Broker.Model;
using Xunit;

namespace Broker.Chaos.Tests.Clients.Killing;

public sealed class MortalLibraryTests
{
    private static readonly TopicPartition Partition = new("t", 0);

    [Fact]
    public async Task Who_waits_for_a_killed_client_hears_that_nobody_knows()
    {
        ScriptedLibrary made = new();
        MortalLibrary library = new(made);
        IRecordWriter writer = await library.CreateWriterAsync();
        Task<long?> sending = writer.SendAsync(Partition, 1);

        Assert.Equal(1, await library.KillHalfAsync(new Random(1)));

        await Assert.ThrowsAsync<InDoubtException>(() => sending);
        await Assert.ThrowsAsync<InDoubtException>(() => writer.SendAsync(Partition, 2));
        await writer.DisposeAsync();
        Assert.Equal(["died"], made.Ends);
    }

    [Fact]
    public async Task Who_ended_in_order_is_not_killed()
    {
        ScriptedLibrary made = new();
        MortalLibrary library = new(made);

        await (await library.CreateWriterAsync()).DisposeAsync();

        Assert.Equal(0, await library.KillHalfAsync(new Random(1)));
        Assert.Equal(["closed"], made.Ends);
    }

    [Fact]
    public async Task A_transaction_commits_offsets_of_members_that_live_and_of_no_others()
    {
        MortalLibrary library = new(new ScriptedLibrary());
        IGroupMember member = await library.CreateMemberAsync("g", ["t"]);
        ITransactor transactor = library.CreateTransactor("id");

        await transactor.TransactAsync(transaction => transaction.CommitOffsetsAsync(member));

        await library.KillHalfAsync(new Random(1));
        await Assert.ThrowsAsync<InDoubtException>(
            () => transactor.TransactAsync(transaction => transaction.CommitOffsetsAsync(member)));
    }

    private sealed class ScriptedLibrary : IClientLibrary
    {
        public List<string> Ends { get; } = [];

        public string Name => "scripted";

        public string? LacksGroups => null;

        public string? LacksTransactions => null;

        public ClientOptions Connection => ClientOptions.For("127.0.0.1:1");

        public Task<IRecordWriter> CreateWriterAsync() => Task.FromResult<IRecordWriter>(new SilentWriter(Ends));

        public Task<IRecordReader> CreateReaderAsync(IReadOnlyDictionary<TopicPartition, long> from) =>
            throw new NotSupportedException("it reads as a member only");

        public Task<IGroupMember> CreateMemberAsync(string group, IEnumerable<string> topics) =>
            Task.FromResult<IGroupMember>(new IdleMember());

        public ITransactor CreateTransactor(string id) => new OwnMembersOnly();
    }

    /// <summary>Takes a member only as the library has made it.</summary>
    private sealed class OwnMembersOnly : ITransactor, ITransaction
    {
        public Task TransactAsync(Func<ITransaction, Task> act) => act(this);

        public Task<long?> SendAsync(TopicPartition partition, long value) => Task.FromResult<long?>(null);

        public Task CommitOffsetsAsync(IGroupMember member)
        {
            Assert.IsType<IdleMember>(member);
            return Task.CompletedTask;
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }

    private sealed class IdleMember : IGroupMember
    {
        public IReadOnlyDictionary<TopicPartition, long> Uncommitted { get; } = new Dictionary<TopicPartition, long>();

        public Task<IReadOnlyList<ReadRecord>> PollAsync(TimeSpan wait) =>
            Task.FromResult<IReadOnlyList<ReadRecord>>([]);

        public Task CommitAsync() => Task.CompletedTask;

        public void Settle()
        {
        }

        public Task RewindAsync() => Task.CompletedTask;

        public Task<IReadOnlyDictionary<TopicPartition, long>> CommittedAsync(IEnumerable<TopicPartition> partitions) =>
            Task.FromResult(Uncommitted);

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }

    /// <summary>Never gets an answer.</summary>
    private sealed class SilentWriter(List<string> ends) : IRecordWriter
    {
        public Task<long?> SendAsync(TopicPartition partition, long value) =>
            new TaskCompletionSource<long?>().Task;

        public ValueTask DieAsync()
        {
            ends.Add("died");
            return ValueTask.CompletedTask;
        }

        public ValueTask DisposeAsync()
        {
            ends.Add("closed");
            return ValueTask.CompletedTask;
        }
    }
}
