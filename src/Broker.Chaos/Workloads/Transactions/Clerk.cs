using System.Collections.Immutable;
using Broker.Chaos.Clients;
using Broker.Chaos.Histories;

namespace Broker.Chaos.Workloads.Transactions;

/// <summary>
/// A member of the group that carries out transfers. Requests are consumed, and accounts changed, in one transaction.
/// </summary>
internal sealed class Clerk(Stage stage, string name, string requests, Ledger ledger, KnownOffsets known)
    : IAsyncDisposable
{
    private const string Group = "clerks";

    private static readonly TimeSpan PollWait = TimeSpan.FromMilliseconds(200);

    private readonly ClientProcess _process = stage.NewProcess();
    private readonly ITransactor _transactor = stage.Library.CreateTransactor($"{stage.Names.Prefix}clerk-{name}");
    private IGroupMember? _member;

    public bool IsSubscribed => _member is not null;

    public Task SubscribeAsync()
    {
        Keys keys = new([.. stage.Keys.All.Where(key => stage.Keys[key].Topic == requests)]);
        return _process.DoAsync(Functions.Subscribe, keys, async () =>
        {
            _member = await stage.Library.CreateMemberAsync(stage.Names.Group(Group), [requests]);
            return keys;
        });
    }

    /// <summary>Tells the group, so that it need not find out.</summary>
    public async Task LeaveAsync()
    {
        if (_member is not null)
        {
            await _member.DisposeAsync();
            _member = null;
        }
    }

    /// <summary>Consumes what is asked for, and does it.</summary>
    /// <param name="commit">Otherwise all of it is taken back, and another transaction has to do it again.</param>
    public async Task CarryOutAsync(bool commit)
    {
        List<Step> steps = [];
        OperationType outcome = await _process.DoAsync(
            Functions.Txn,
            new Steps([Poll.Empty]),
            async () =>
            {
                IReadOnlyList<ReadRecord> asked = await _member!.PollAsync(PollWait);
                steps.Add(Records.ToPoll(asked, stage.Keys));
                if (asked.Count > 0)
                {
                    await _transactor.TransactAsync(_member, transaction => DoAsync(transaction, asked, steps, commit));
                }

                steps.OfType<Send>().ToList().ForEach(send => known.Note(send.Key, send.Offset ?? 0));
                return new Steps([.. steps]);
            },
            partly: () => new Steps([.. steps]));
        await GoOnAsync(outcome);
    }

    /// <summary>Carries out whatever is left, until the group is past the highest offset of each key.</summary>
    public Task FinishAsync(IReadOnlyDictionary<int, long> highest, CancellationToken token) =>
        GroupProgress.FinishAsync(
            stage, highest, () => _member, () => IsSubscribed ? CarryOutAsync(commit: true) : SubscribeAsync(), token);

    public async ValueTask DisposeAsync()
    {
        await LeaveAsync();
        await _transactor.DisposeAsync();
    }

    private async Task DoAsync(
        ITransaction transaction, IReadOnlyList<ReadRecord> asked, List<Step> steps, bool commit)
    {
        int first = steps.Count;
        steps.AddRange(asked.SelectMany(record => ledger.Enter(record.Value, stage.Keys)));
        Task<long?>[] sent =
        [
            .. steps.Skip(first).Cast<Send>().Select(send => transaction.SendAsync(stage.Keys[send.Key], send.Value)),
        ];
        await Task.WhenAll(sent);
        for (int at = 0; at < sent.Length; at++)
        {
            steps[first + at] = ((Send)steps[first + at]) with { Offset = await sent[at] };
        }

        await transaction.CommitOffsetsAsync(_member!);
        if (!commit)
        {
            throw new RefusedException("aborted on purpose");
        }
    }

    /// <summary>Where nobody knows what is consumed, the group has to say where this member goes on.</summary>
    private async Task GoOnAsync(OperationType outcome)
    {
        try
        {
            if (outcome == OperationType.Ok)
            {
                _member!.Settle();
            }
            else if (outcome == OperationType.Fail)
            {
                await _member!.RewindAsync();
            }
            else
            {
                await LeaveAsync();
            }
        }
        catch (InDoubtException)
        {
            await LeaveAsync();
        }
    }
}
