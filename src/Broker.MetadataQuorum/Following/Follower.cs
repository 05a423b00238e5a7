using System.Buffers;
using Broker.Metadata;
using Broker.Model;
using MessagePack;

namespace Broker.MetadataQuorum;

/// <summary>
/// Fetches the log while DotNext does not deliver it: on an observer, and on a voter that is suspended or cannot hear
/// the leader. The source is any broker that knows the leader. A start begins with an image.
/// </summary>
internal sealed class Follower : IAsyncDisposable
{
    /// <summary>Bounds how long brokers that fetch from each other in a cycle can report a former leader.</summary>
    private const int MaxRelays = 3;

    private readonly QuorumOptions _options;
    private readonly QuorumEnvironment _environment;
    private readonly ImageFeed _feed;
    private readonly LocalVoter _seat;
    private readonly VoterSurvey _survey;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _following;
    private volatile Upstream? _upstream;
    private long? _lostAt;

    public Follower(
        QuorumOptions options, QuorumEnvironment environment, ImageFeed feed, LocalVoter seat, VoterSurvey survey)
    {
        _options = options;
        _environment = environment;
        _feed = feed;
        _seat = seat;
        _survey = survey;
        _following = FollowAsync(_stopping.Token);
    }

    /// <summary>A leader that is missing for this long is not just being elected.</summary>
    private TimeSpan ElectionTime => 2 * (_seat.Voter?.Links.LongestElectionTimeout ?? _options.LongestElectionTimeout);

    /// <summary>The <see cref="FeedResponse.Relays"/> to report to a peer; null if it must fetch elsewhere.</summary>
    public int? RelaysFor(BrokerId peer) =>
        _upstream is { Relays: <= MaxRelays } upstream && upstream.Source != peer ? upstream.Relays : null;

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _following;
        _stopping.Dispose();
    }

    private async Task FollowAsync(CancellationToken stopping)
    {
        try
        {
            await UntilNeededAsync(stopping);
            for (HashSet<BrokerId> failed = []; ; await Task.Delay(_options.RetryDelay, _environment.Time, stopping))
            {
                if (_seat.HearsLeader)
                {
                    _lostAt = null;
                    await UntilNeededAsync(stopping);
                }

                BrokerId source = await FindSourceAsync(failed, stopping);
                if (source == BrokerId.None || await FollowAsync(source, stopping))
                    failed.Clear();
                else
                    failed.Add(source);

                _lostAt ??= _environment.Time.GetTimestamp();
                if (_environment.Time.GetElapsedTime(_lostAt.Value) >= ElectionTime)
                    Publish(_feed.Leadership with { Leader = BrokerId.None });
            }
        }
        catch (OperationCanceledException)
        {
            // Stopped.
        }
        catch (Exception e)
        {
            _environment.Fail(e);
        }
    }

    // During an ordinary election a voter waits, because other brokers might still report the former leader.
    private async Task UntilNeededAsync(CancellationToken stopping)
    {
        long lastHeard = _environment.Time.GetTimestamp();
        while (_seat.IsActive)
        {
            Task changed = _feed.Changed;
            if (_seat.HearsLeader)
            {
                // A voter that was resumed can lose a former leader without a change in the feed.
                await changed.WaitAtMostAsync(10 * _options.RetryDelay, _environment.Ticks, stopping);
                lastHeard = _environment.Time.GetTimestamp();
            }
            else if (_environment.Time.GetElapsedTime(lastHeard) < ElectionTime)
            {
                await Task.Delay(_options.RetryDelay, _environment.Time, stopping);
            }
            else
            {
                return;
            }
        }
    }

    // The first voter to respond that knows the leader, else any broker that does, else a voter, which will soon
    // know the next one. All are asked at once, because an unreachable broker takes a whole timeout.
    private async Task<BrokerId> FindSourceAsync(HashSet<BrokerId> failed, CancellationToken stopping)
    {
        BrokerId[] voters = [.. _seat.Roll.Voters];
        BrokerId[] others = [.. _options.Voters.Union(_feed.Image.Brokers.Keys).Except(voters)];
        BrokerId fallback = BrokerId.None;
        foreach (BrokerId[] brokers in (BrokerId[][])[voters, others])
        {
            List<Task<(BrokerId, MemberReport?)>> pending =
                [.. brokers.Except([_options.Self, .. failed]).Select(AskAsync)];
            while (pending.Count > 0)
            {
                Task<(BrokerId, MemberReport?)> first = await Task.WhenAny(pending);
                pending.Remove(first);
                (BrokerId broker, MemberReport? report) = await first;
                if (report is null)
                    continue;
                _seat.Learn(report.Roll);
                if (IsCurrent(report.Leadership))
                    return broker;
                if (report.Votes && fallback == BrokerId.None)
                    fallback = broker;
            }
        }

        return fallback;

        async Task<(BrokerId, MemberReport?)> AskAsync(BrokerId broker) =>
            (broker, await _survey.AskAsync(broker, _options.RequestTimeout, stopping));
    }

    // Returns when the source fails, or has known no leader for the time of an election. False if it never knew one.
    private async Task<bool> FollowAsync(BrokerId source, CancellationToken stopping)
    {
        bool hasServed = false;
        MetadataLeadership reported = MetadataLeadership.None;
        long lastUseful = _environment.Time.GetTimestamp();
        while (!_seat.HearsLeader && await FetchAsync(source, reported, stopping) is { } news)
        {
            reported = news.Leadership;
            Apply(news);
            bool wasUseful = _upstream is not null;
            _upstream = IsCurrent(reported) ? new Upstream(source, news.Relays + 1) : null;
            if (_upstream is not null)
            {
                (_lostAt, hasServed) = (null, true);
                Publish(reported);
            }
            else if (reported.Leader == BrokerId.None && reported.Term >= _feed.Leadership.Term)
            {
                Publish(reported);
            }

            if (wasUseful || _upstream is not null)
                lastUseful = _environment.Time.GetTimestamp();
            else if (_environment.Time.GetElapsedTime(lastUseful) >= ElectionTime)
                break;
        }

        _upstream = null;
        return hasServed;
    }

    // Until the others elect a successor, they still name a leader that has been suspended or restarted.
    private bool IsCurrent(MetadataLeadership reported) =>
        reported.Leader != BrokerId.None && reported.Leader != _options.Self && reported.Term >= _feed.LeaderTerm;

    private async ValueTask<FeedResponse?> FetchAsync(
        BrokerId source, MetadataLeadership reported, CancellationToken stopping)
    {
        // A source that has not reported a leader yet must not hold the request for long.
        TimeSpan poll = _upstream is null && ElectionTime < _options.LongestPoll ? ElectionTime : _options.LongestPoll;
        byte[] request = PeerCodec.Question(QuorumRequest.Follow, new FollowedPoint(reported, _feed.Image.Index, poll));
        ReadOnlyMemory<byte>? response = await _environment.Channel.CallAsync(
            source, request, _options.LongestPoll + _options.RequestTimeout, stopping);
        try
        {
            return response is { IsEmpty: false } bytes ? PeerCodec.ReadNews(bytes) : null;
        }
        catch (Exception e) when (e is MessagePackSerializationException or EndOfStreamException)
        {
            _environment.Log.Unreadable(source, e);
            return null;
        }
    }

    private void Apply(FeedResponse news)
    {
        if (_seat.HearsLeader)
        {
            return;
        }

        if (news.Image is { } image && image.Index > _feed.Image.Index)
        {
            RequireSameCluster(image);
            _feed.Load(image);
        }

        foreach (FollowedEntry entry in news.Entries)
        {
            _feed.Apply(RecordCodec.Decode(new ReadOnlySequence<byte>(entry.Bytes)), entry.Bytes, entry.Index);
        }
    }

    private void Publish(MetadataLeadership leadership)
    {
        if (_seat.Voter is { HasVote: true } voter)
            voter.Gate.Relay(leadership);
        else
            _feed.Lead(leadership);
    }

    private void RequireSameCluster(ClusterImage image)
    {
        ClusterId known = _feed.Image.ClusterId;
        if (!known.IsEmpty && image.ClusterId != known)
        {
            throw new MetadataRecordException(
                $"The metadata quorum belongs to cluster {image.ClusterId}, not {known}. Check metadata.voters.");
        }
    }

    private sealed record Upstream(BrokerId Source, int Relays);
}
