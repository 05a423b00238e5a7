using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Storage;
using DotNext.Net.Cluster.Consensus.Raft;

namespace Broker.MetadataQuorum;

// DotNext changes one voter at a time, and activates a configuration when it is applied. This class adds the
// safeguards that it leaves to its caller:
//   - A change starts only when the leader's whole log is applied and DotNext uses the newest voter set. Otherwise it
//     would build on the previous set, and undo a change that was about to be committed.
//   - Every responsive voter gets the newest voter set before and after a change, so that no election uses a set that
//     is two changes old or depends on a removed voter.
//   - A change is refused if it would leave no responsive majority, since not even its reversal could be committed.
//   - A leader does not remove itself. It transfers leadership, and its successor makes the change.

/// <summary>Performs voter changes on the metadata leader, one at a time.</summary>
internal sealed class VoterChanges(
    QuorumOptions options, QuorumEnvironment environment, ImageFeed feed, LocalVoter seat, VoterSurvey survey)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(5);

    private int _changing;

    public async ValueTask<VoterOutcome> ChangeAsync(VoterChange change, CancellationToken cancellation)
    {
        if (Interlocked.Exchange(ref _changing, 1) != 0)
        {
            return Refused("another metadata voter change is in progress: try again when it is done");
        }

        try
        {
            return seat.Voter is not { } voter || feed.Leadership.Leader != options.Self
                ? VoterOutcome.NotLeader
                : await ChangeAsync(voter, change, cancellation);
        }
        catch (StorageFullException full)
        {
            return Refused(full.Message);
        }
        catch (Exception e) when (e is NotLeaderException or StaleTermException)
        {
            return Unknown("the metadata leader changed during the request");
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException or IOException)
        {
            return Unknown("the request timed out, or this broker is shutting down");
        }
        finally
        {
            Volatile.Write(ref _changing, 0);
        }
    }

    private async ValueTask<VoterOutcome> ChangeAsync(
        Voter voter, VoterChange change, CancellationToken cancellation)
    {
        if (!await ComeToRestAsync(voter, cancellation))
        {
            return VoterOutcome.NotLeader;
        }

        ImmutableSortedSet<BrokerId> voters = voter.Roll.Voters;
        if (voters.Contains(change.Broker) == change.Adds)
        {
            return change.Adds
                ? new VoterOutcome(VoterStatus.AlreadyVotes, $"broker {change.Broker} is already a metadata voter")
                : new VoterOutcome(
                    VoterStatus.NoVoter,
                    $"broker {change.Broker} is not a metadata voter; the voters are {voter.Roll}");
        }

        return await (change.Adds
            ? AddAsync(voter, change.Broker, cancellation)
            : RemoveAsync(voter, change.Broker, cancellation));
    }

    private async ValueTask<VoterOutcome> AddAsync(Voter voter, BrokerId broker, CancellationToken cancellation)
    {
        var offer = new VoterOffer(feed.Image.ClusterId, options.Self, feed.Leadership.Term, voter.Roll);
        ReadOnlyMemory<byte>? answer = await environment.Channel.CallAsync(
            broker, VoterCodec.Offer(offer), options.ChangePatience, cancellation);
        if (answer is not { IsEmpty: false } bytes)
        {
            return Refused(
                $"broker {broker} is not responding: start it, wait until it is an observer, and try again");
        }

        if (VoterCodec.ReadTaken(bytes) is { } refusal)
        {
            return Refused($"broker {broker} can't become a metadata voter: {refusal}");
        }

        if (await ConsentAsync(voter.Roll.Voters.Add(broker), broker, cancellation) is { } obstacle)
        {
            return Refused(obstacle);
        }

        return await voter.AddAsync(broker, cancellation)
            ? await SettleAsync(voter, broker, cancellation)
            : Refused($"broker {broker} did not catch up with the metadata log and remains an observer: "
                + (voter.Links.FailureOf(broker) ?? "try again"));
    }

    private async ValueTask<VoterOutcome> RemoveAsync(Voter voter, BrokerId broker, CancellationToken cancellation)
    {
        if (voter.Roll.Voters.Count == 1)
        {
            return Refused($"broker {broker} is the last metadata voter: add another one first");
        }

        if (await ConsentAsync(voter.Roll.Voters.Remove(broker), BrokerId.None, cancellation) is { } obstacle)
        {
            return Refused(obstacle);
        }

        if (broker == options.Self)
        {
            await voter.ResignAsync(seat.EarlyElection, cancellation);
            return VoterOutcome.NotLeader;
        }

        return await voter.RemoveAsync(broker, cancellation)
            ? await SettleAsync(voter, broker, cancellation)
            : Refused("the metadata quorum did not accept the change: try again");
    }

    // A majority of the resulting voters must respond and be able to vote. Returns the obstacle, or null.
    private async ValueTask<string?> ConsentAsync(
        ImmutableSortedSet<BrokerId> voters, BrokerId newcomer, CancellationToken cancellation)
    {
        SortedDictionary<BrokerId, MemberReport> reports = await survey.AskAsync(
            voters.Remove(options.Self), options.RequestTimeout, cancellation);
        BrokerId[] able = [.. voters.Where(voter => voter == options.Self || voter == newcomer
            || (reports.TryGetValue(voter, out MemberReport? report) && report.Votes))];
        return able.Length > voters.Count / 2
            ? null
            : $"of the resulting metadata voters {string.Join(", ", voters)}, only {string.Join(", ", able)} can vote "
                + "now, which is not a majority: restart the others, or remove the lost voters first";
    }

    private async ValueTask<bool> ComeToRestAsync(Voter voter, CancellationToken cancellation)
    {
        if (await voter.LeaderBarrierAsync(cancellation) < 0)
        {
            return false;
        }

        await UntilInForceAsync(voter, cancellation);
        await TellAsync(voter.Roll.Voters, cancellation);
        return true;
    }

    private async ValueTask<VoterOutcome> SettleAsync(Voter voter, BrokerId changed, CancellationToken cancellation)
    {
        await UntilInForceAsync(voter, cancellation);
        await TellAsync(voter.Roll.Voters.Add(changed), cancellation);
        return VoterOutcome.Done;
    }

    private async ValueTask UntilInForceAsync(Voter voter, CancellationToken cancellation)
    {
        while (!voter.RollIsInForce)
        {
            await Task.Delay(Pause, environment.Time, cancellation);
        }
    }

    private async ValueTask TellAsync(ImmutableSortedSet<BrokerId> brokers, CancellationToken cancellation) =>
        await survey.AskAsync(brokers.Remove(options.Self), options.RequestTimeout, cancellation);

    private static VoterOutcome Refused(string why) => new(VoterStatus.Refused, why);

    private static VoterOutcome Unknown(string why) =>
        new(VoterStatus.Unknown, $"{why}: list the voters to check the outcome");
}
