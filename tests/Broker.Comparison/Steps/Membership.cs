namespace Broker.Comparison.Steps;

/// <summary>Chooses what the two members of a group do next, in the protocols that a theme allows.</summary>
internal sealed class Membership(Session session, ClassicMembers classic, ConsumerMembers consumer, Member[] members)
{
    private Dice Dice => session.Dice;

    /// <param name="classicPercent">How often a starting member uses the classic protocol.</param>
    public Task JoinAsync(int classicPercent)
    {
        // The two range assignors agree if the members join in the order of their names, with the static ones first.
        bool isFirst = !members.Any(each => each.HasJoined);
        Member member = isFirst ? members[0] : Dice.Pick(members);
        if (isFirst)
            session.Text.ForgetEpochs();
        if (!member.HasJoined && (member == members[0] || members[0].InstanceId is not null) && Dice.Chance(50))
            member.InstanceId = member.Name;
        return member is { HasJoined: true, IsClassic: false, InstanceId: not null } && Dice.Chance(90)
            ? consumer.HeartbeatAsync(member)
            : JoinAsync(member, member.HasJoined ? member.IsClassic : Dice.Chance(classicPercent));
    }

    public Task HeartbeatAsync() => Joined() switch
    {
        null => Task.CompletedTask,
        { IsClassic: true } member => classic.HeartbeatAsync(member),
        var member => consumer.HeartbeatAsync(member),
    };

    public async Task LeaveAsync()
    {
        if (Joined() is not { } member)
            return;
        await (member.IsClassic || Dice.Chance(15) ? classic.LeaveAsync(member) : consumer.LeaveAsync(member, false));
        session.Text.ForgetEpochs();
        await consumer.RefreshAsync(members);

        // After a downgrade, the two clusters have different generations until the next rebalance.
        if (!member.IsClassic && Joined() is { IsClassic: true } other)
            await classic.JoinAsync(other);
    }

    /// <summary>A static member comes back under a new member id, and perhaps with the other protocol.</summary>
    public async Task RestartAsync(int classicPercent)
    {
        if (Joined() is not { InstanceId: not null } member)
            return;
        if (!member.IsClassic)
            await consumer.LeaveAsync(member, isTemporary: true);
        member.Forget();
        await JoinAsync(member, Dice.Chance(classicPercent));
    }

    private async Task JoinAsync(Member member, bool isClassic) =>
        await (isClassic || !await classic.CanUpgradeAsync() ? classic.JoinAsync(member) : consumer.JoinAsync(member));

    private Member? Joined() =>
        members.Where(each => each.HasJoined).ToArray() is [_, ..] joined ? Dice.Pick(joined) : null;
}
