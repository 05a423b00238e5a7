using System.Threading.Channels;
using Broker.Metadata;
using Broker.Model;

namespace Broker.MetadataQuorum;

/// <summary>
/// Starts the next election at once when the leader resigns or its process ends. Whenever a step fails, the voters'
/// ordinary timeouts elect the next leader.
/// </summary>
internal sealed class EarlyElection(
    QuorumOptions options, QuorumEnvironment environment, ImageFeed feed, LocalVoter seat)
{
    private readonly Channel<MetadataLeadership> _deaths = Channel.CreateBounded<MetadataLeadership>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest });

    /// <summary>How long after a leader's death the first voter campaigns, so that the others have noticed.</summary>
    private TimeSpan FirstDelay => options.RetryDelay / 5;

    /// <summary>Each further voter leaves this much time to the one before it, whose log may be too short.</summary>
    private TimeSpan Spacing => (seat.Voter?.Links.ShortestElectionTimeout ?? options.ShortestElectionTimeout) / 4;

    /// <summary>
    /// On a leader that has just resigned: returns when another voter leads. Tries twice, because an append that was
    /// still in flight can leave the successor's log short, or restart its timer.
    /// </summary>
    public async Task TransferAsync(Voter voter, long term, CancellationToken cancellation)
    {
        await NominateAsync(voter, term, cancellation);
        Task elected = UntilAnotherLeadsAsync(cancellation);

        // An election takes a few round trips, and the second attempt must not interrupt it.
        TimeSpan wait = (options.ShortestElectionTimeout / 3) + (4 * voter.Links.RoundTrip);
        await Task.WhenAny(elected, Task.Delay(wait, environment.Time, cancellation));
        if (!elected.IsCompleted)
            await NominateAsync(voter, term, cancellation);
        await elected;
    }

    /// <summary>Responds to a leader that resigned. Empty if this broker cannot succeed it.</summary>
    public async ValueTask<byte[]> RespondAsync(BrokerId peer, long term, bool campaigns)
    {
        if (VoterIn(term) is not { } voter || !voter.Roll.Voters.Contains(peer))
            return [];

        if (campaigns)
            await voter.Timer.ExpireAsync();
        else
            voter.Timer.ForgetLeader();
        return voter.Timer.IsPaused ? [] : PeerCodec.Barrier(voter.LogEnd);
    }

    public void PeerGone(BrokerId broker)
    {
        if (feed.Leadership is var leadership && leadership.Leader == broker && broker != options.Self)
            _deaths.Writer.TryWrite(leadership);
    }

    public async Task RunAsync(CancellationToken stopping)
    {
        try
        {
            while (true)
            {
                MetadataLeadership dead = await _deaths.Reader.ReadAsync(stopping);
                VoterIn(dead.Term)?.Timer.ForgetLeader();
                int rank = seat.Roll.Voters.Count(other => other < options.Self && other != dead.Leader);
                await Task.Delay(FirstDelay + (rank * Spacing), environment.Time, stopping);
                if (VoterIn(dead.Term) is { } voter)
                    await voter.Timer.ExpireAsync();
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // Stopped.
        }
        catch (Exception failure)
        {
            environment.Fail(failure);
        }
    }

    /// <summary>Releases the other voters from their leader, then asks one with the whole log to campaign.</summary>
    private async Task NominateAsync(Voter voter, long term, CancellationToken cancellation)
    {
        BrokerId[] others = [.. voter.Roll.Voters.Remove(options.Self)];
        long[] ends = await Task.WhenAll(others.Select(other => CallAsync(other, QuorumRequest.Resigned)));
        voter.Timer.ForgetLeader();
        if (Array.FindIndex(ends, end => end >= voter.LogEnd) is >= 0 and var successor)
            await CallAsync(others[successor], QuorumRequest.Campaign);

        async Task<long> CallAsync(BrokerId other, QuorumRequest question)
        {
            var point = new FollowedPoint(new MetadataLeadership(options.Self, term), 0, TimeSpan.Zero);
            ReadOnlyMemory<byte>? response = await environment.Channel.CallAsync(
                other, PeerCodec.Question(question, point), voter.Links.Grace, cancellation);
            return response is { IsEmpty: false } bytes ? PeerCodec.ReadBarrier(bytes) : -1;
        }
    }

    private async Task UntilAnotherLeadsAsync(CancellationToken cancellation)
    {
        while (true)
        {
            Task changed = feed.Changed;
            BrokerId leader = feed.Leadership.Leader;
            if (leader != BrokerId.None && leader != options.Self)
                return;
            await changed.WaitAsync(cancellation);
        }
    }

    /// <summary>This broker's voter, unless it is suspended or the next election has begun.</summary>
    private Voter? VoterIn(long term) => seat.IsActive && seat.Voter is { } voter && voter.Term == term ? voter : null;
}
