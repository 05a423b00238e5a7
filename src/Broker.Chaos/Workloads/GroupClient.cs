using System.Collections.Immutable;
using Broker.Chaos.Clients;
using Broker.Chaos.Histories;
using Broker.Model;

namespace Broker.Chaos.Workloads;

/// <summary>One member of a group as the history sees it.</summary>
internal sealed class GroupClient(Stage stage, IReadOnlyList<string> topics, KnownOffsets known) : IAsyncDisposable
{
    private const string Name = "readers";

    private static readonly TimeSpan PollWait = TimeSpan.FromMilliseconds(200);

    private readonly ClientProcess _process = stage.NewProcess();
    private IGroupMember? _member;

    public bool IsSubscribed => _member is not null;

    public bool HasUncommitted => _member is { Uncommitted.Count: > 0 };

    private Keys AllKeys => new([.. stage.Keys.All]);

    public Task SubscribeAsync() => DoAsync(Functions.Subscribe, AllKeys, async () =>
    {
        _member = await stage.Library.CreateMemberAsync(stage.Names.Group(Name), topics);
        return AllKeys;
    });

    /// <summary>Tells the group, so that it need not find out.</summary>
    public async Task LeaveAsync() => await DisposeAsync();

    public Task PollAsync() => DoAsync(Functions.Poll, new Steps([Poll.Empty]), async () =>
    {
        Poll read = Records.ToPoll(await _member!.PollAsync(PollWait), stage.Keys);
        foreach ((int key, ImmutableArray<PlacedValue> records) in read.ByKey)
        {
            known.Note(key, records.Max(record => record.Offset));
        }

        return new Steps([read]);
    });

    public Task CommitAsync()
    {
        Offsets offsets = ToOffsets(_member!.Uncommitted);
        return DoAsync(Functions.Commit, offsets, keepsMember: true, act: async () =>
        {
            await _member.CommitAsync();
            return offsets;
        });
    }

    public Task LookAsync() => DoAsync(Functions.Committed, AllKeys, keepsMember: true, act: async () =>
        ToOffsets(await _member!.CommittedAsync(stage.Keys.All.Select(key => stage.Keys[key]))));

    /// <summary>Reads and commits until the group is past the highest offset of each key.</summary>
    public Task FinishAsync(IReadOnlyDictionary<int, long> highest, CancellationToken token) =>
        GroupProgress.FinishAsync(stage, highest, () => _member, ReadAndCommitAsync, token);

    public async ValueTask DisposeAsync()
    {
        if (_member is not null)
        {
            await _member.DisposeAsync();
            _member = null;
        }
    }

    private async Task ReadAndCommitAsync()
    {
        await (IsSubscribed ? PollAsync() : SubscribeAsync());
        if (HasUncommitted)
            await CommitAsync();
    }

    private Offsets ToOffsets(IReadOnlyDictionary<TopicPartition, long> offsets) =>
        new(offsets.ToImmutableSortedDictionary(each => stage.Keys.KeyOf(each.Key), each => each.Value));

    /// <param name="keepsMember">
    /// It is a member still when nobody knows what came of this. As another process, in the history: so it subscribes.
    /// </param>
    private async Task DoAsync(
        string function, OperationValue wanted, Func<Task<OperationValue>> act, bool keepsMember = false)
    {
        if (await _process.DoAsync(function, wanted, act) != OperationType.Info)
        {
            return;
        }

        if (keepsMember)
        {
            await _process.DoAsync(Functions.Subscribe, AllKeys, () => Task.FromResult<OperationValue>(AllKeys));
        }
        else
        {
            await DisposeAsync();
        }
    }
}
