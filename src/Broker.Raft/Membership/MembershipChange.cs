using Broker.Model;

namespace Broker.Raft;

/// <summary>
/// The leader's side of a membership change (§4.3). A requested configuration is offered to the owner in a
/// <see cref="Ready"/>, and takes effect when the owner appends it. Once C_old,new is committed, C_new follows
/// automatically. At most one change is in progress, and none starts before the leader has committed an entry of its
/// term.
/// </summary>
internal sealed class MembershipChange(RaftCore core, Followers followers)
{
    /// <summary>The next configuration to offer to the owner, or null.</summary>
    private Configuration? _pending;

    /// <summary>The entry that was offered and is not yet reported as appended, or null.</summary>
    private ConfigurationEntry? _offered;

    public bool HasOffer => _pending is not null;

    public ChangeAnswer Request(Configuration target)
    {
        Configuration current = core.Configuration;
        if (target.Equals((_pending ?? current).Left()))
            return ChangeAnswer.Unchanged;

        // Only a joint configuration of this leader's own term can be reverted. An earlier leader may already have
        // appended C_new somewhere. The new voters could then decide alone, so the old voters must not.
        bool isOwnTerm = core.Log.TermOf(core.ConfigurationIndex) == core.CurrentTerm;
        bool reverts = current.IsJoint && isOwnTerm && target.Voters.Equals(current.Outgoing);
        bool inFlight = current.IsJoint || _pending is not null || core.ConfigurationIndex > core.CommitIndex;
        if (inFlight && !reverts)
            return ChangeAnswer.InFlight;

        foreach (BrokerId voter in target.Voters.Voters)
        {
            if (current.IsVoter(voter))
                continue;
            if (!current.IsLearner(voter) || followers.Find(voter) is not { } learner)
                return ChangeAnswer.NotLearning;
            if (!learner.IsCaughtUp(core.Now, core.Options.ElectionTicks))
                return ChangeAnswer.NotCaughtUp;
        }

        _pending = reverts ? target : current.Towards(target);
        return ChangeAnswer.Begun;
    }

    /// <summary>Called when C_old,new is committed. Schedules C_new, unless the change is being reverted.</summary>
    public void Leave()
    {
        if (_offered is null)
            _pending ??= core.Configuration.Left();
    }

    /// <summary>Returns the pending entry, if any. The owner must append it before any other entry.</summary>
    public ConfigurationEntry? Offer()
    {
        if (_pending is not { } configuration)
            return null;

        _pending = null;
        _offered = new ConfigurationEntry(core.Log.LastIndex + 1, configuration);
        return _offered;
    }

    /// <summary>
    /// Applies the offered configuration if the log, which now ends at <paramref name="last"/>, contains it.
    /// </summary>
    public void Appended(LogIndex last)
    {
        if (_offered is not { } entry || entry.Index > last)
            return;

        _offered = null;
        core.Configurations.Append(entry);
        followers.Refresh();
    }
}
