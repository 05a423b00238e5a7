using Broker.Protocol;
using Broker.Server.Budgets;
using Broker.Server.Groups.Classic;
using Broker.Server.Groups.Consumer;

namespace Broker.Server.Groups;

/// <summary>The requests of the classic protocol, including those for groups that were upgraded.</summary>
internal sealed partial class GroupCoordinator
{
    private readonly LiveGroups _groups;

    public Task<JoinAnswer> JoinAsync(string group, JoinAsk ask, BudgetClient client = default)
    {
        lock (_gate)
        {
            if (Check() is var error && error != ErrorCode.None)
                return Task.FromResult(JoinAnswer.Refuse(error, ask.MemberId));
            if (_shares.Contains(group))
                return Task.FromResult(JoinAnswer.Refuse(ErrorCode.InconsistentGroupProtocol, ""));
            if (!_budget.Admits(group, client, ask, _groups.Find(group)))
                return Task.FromResult(JoinAnswer.Refuse(ErrorCode.PolicyViolation, ask.MemberId));
            if (_consumers.IsLive(group))
                return _consumers.JoinAsync(group, ask);
            if (ask.MemberId.Length > 0 && _groups.Find(group) is null && _table.MetadataOf(group) is null)
                return Task.FromResult(JoinAnswer.Refuse(ErrorCode.UnknownMemberId, ask.MemberId));

            var answer = new TaskCompletionSource<JoinAnswer>(TaskCreationOptions.RunContinuationsAsynchronously);
            LiveGroup live = _groups.Get(group);
            live.Group.Join(ask, answer.SetResult, _groups.Now);
            _groups.Settle(live);
            return answer.Task;
        }
    }

    public Task<SyncAnswer> SyncAsync(string group, SyncAsk ask)
    {
        lock (_gate)
        {
            if (Check() is var error && error != ErrorCode.None)
                return Task.FromResult(SyncAnswer.Refuse(error));
            if (_consumers.IsLive(group))
                return Task.FromResult(_consumers.Sync(group, ask));

            var answer = new TaskCompletionSource<SyncAnswer>(TaskCreationOptions.RunContinuationsAsynchronously);
            LiveGroup live = _groups.Get(group);
            live.Group.Sync(ask, answer.SetResult, _groups.Now);
            _groups.Settle(live);
            return answer.Task;
        }
    }

    public ErrorCode Heartbeat(string group, MemberClaim claim)
    {
        lock (_gate)
        {
            if (Check() is var error && error != ErrorCode.None)
                return error;
            if (_consumers.IsLive(group))
                return _consumers.Heartbeat(group, claim);

            LiveGroup live = _groups.Get(group);
            ErrorCode outcome = live.Group.Heartbeat(claim, _groups.Now);
            _groups.Settle(live);
            return outcome;
        }
    }

    /// <summary>Returns either a top-level error, or one result per member.</summary>
    public async Task<(ErrorCode Error, IReadOnlyList<ErrorCode> Outcomes)> LeaveAsync(
        string group, IReadOnlyList<LeavingMember> leaving)
    {
        Task<ErrorCode>[] removals;
        lock (_gate)
        {
            if (Check() is var error && error != ErrorCode.None)
                return (error, []);
            if (!_consumers.IsLive(group))
            {
                LiveGroup live = _groups.Get(group);
                IReadOnlyList<ErrorCode> outcomes = live.Group.Leave(leaving, _groups.Now);
                _groups.Settle(live);
                return (ErrorCode.None, outcomes);
            }

            removals = [.. leaving.Select(member => _consumers.LeaveAsync(group, member))];
        }

        List<ErrorCode> results = [];
        foreach (Task<ErrorCode> removal in removals)
            results.Add(await removal);

        // Clients retry a coordinator error only when it is reported for the whole request.
        ErrorCode failure = results.Find(each => each is ErrorCode.NotCoordinator or ErrorCode.CoordinatorNotAvailable);
        return (failure, failure == ErrorCode.None ? results : []);
    }
}
