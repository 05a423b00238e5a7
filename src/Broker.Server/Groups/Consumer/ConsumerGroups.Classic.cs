using Broker.Protocol;
using Broker.Server.Groups.Classic;
using Broker.Server.Groups.Moving;

namespace Broker.Server.Groups.Consumer;

/// <summary>Serves the classic members of a group that is migrating to or from the consumer protocol.</summary>
internal sealed partial class ConsumerGroups
{
    private readonly Func<Guid> _newId = resources.NewId;

    public Task<JoinAnswer> JoinAsync(string id, JoinAsk ask)
    {
        if (table.ConsumerOf(id) is { Topology: not null, Members.IsEmpty: false })
            return Task.FromResult(JoinAnswer.Refuse(ErrorCode.InconsistentGroupProtocol, ask.MemberId));
        string member = ask.MemberId.Length > 0 ? ask.MemberId : $"{ask.InstanceId ?? ask.ClientId}-{_newId()}";
        if (ask is { MemberId.Length: 0, InstanceId: null, RequiresKnownMember: true })
            return Task.FromResult(JoinAnswer.Refuse(ErrorCode.MemberIdRequired, member));
        return ClassicDialect.AskOf(ask, member, topics.Current) is { } heartbeat
            ? AnswerAsync(AskAsync(id, heartbeat), ask)
            : Task.FromResult(JoinAnswer.Refuse(ErrorCode.InconsistentGroupProtocol, ask.MemberId));
    }

    public SyncAnswer Sync(string id, SyncAsk ask)
    {
        // The group's upgrade is still being written.
        if (table.ConsumerOf(id) is not { } group)
            return SyncAnswer.Refuse(ErrorCode.RebalanceInProgress);

        Get(id).Sessions.Heard(ask.Claim.MemberId, null, Now);
        return ClassicDialect.Sync(group, ask);
    }

    public ErrorCode Heartbeat(string id, MemberClaim claim)
    {
        if (table.ConsumerOf(id) is not { } group)
            return ErrorCode.None;

        ErrorCode error = ClassicDialect.Check(group, claim, out ConsumerMember member);
        if (error != ErrorCode.None)
            return error;
        Get(id).Sessions.Heard(claim.MemberId, null, Now);
        return ClassicDialect.MustJoinAgain(group, member) ? ErrorCode.RebalanceInProgress : ErrorCode.None;
    }

    /// <summary>Completes when the removal is committed, so that the group can be deleted right after.</summary>
    public async Task<ErrorCode> LeaveAsync(string id, LeavingMember leaving)
    {
        ConsumerMember? member = leaving.InstanceId is { } instance
            ? table.ConsumerOf(id)?.FindInstance(instance)
            : table.ConsumerOf(id)?.Members.GetValueOrDefault(leaving.MemberId);
        if (member is null)
            return ErrorCode.UnknownMemberId;

        // Admin clients remove members of either protocol, static ones by their instance id alone.
        if (leaving.MemberId.Length > 0 && leaving.MemberId != member.Id)
            return ErrorCode.FencedInstanceId;

        HeartbeatResult result = await AskAsync(id, new HeartbeatArgs
        {
            MemberId = member.Id,
            Epoch = -1,
            ClientId = member.Subscription.ClientId,
            ClientHost = member.Subscription.ClientHost,
        });
        return result.Error;
    }

    private static async Task<JoinAnswer> AnswerAsync(Task<HeartbeatResult> answer, JoinAsk ask) =>
        ClassicDialect.AnswerOf(await answer, ask);
}
