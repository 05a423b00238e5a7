using Broker.Client.Connections;
using Broker.Client.Metadata;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Client.Queues.Consuming;

/// <summary>
/// Keeps a consumer in its share group. Locks do not depend on membership, so the consumer keeps working on its last
/// assignment while the coordinator is unavailable.
/// </summary>
internal sealed class ShareMember(ClientOptions options, QueueState state, MetadataCache metadata)
{
    private const int Join = 0;
    private const int Leave = -1;
    private static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(5);

    private readonly CoordinatorChannel _coordinator = new(options, metadata, state.GroupId, CoordinatorChannel.Group);
    private int _epoch;
    private bool _hasJoined;
    private volatile bool _isMember;

    /// <summary>Sends the next heartbeat now.</summary>
    public Signal Signal { get; } = new(options.Clock);

    public bool IsMember => _isMember;

    private bool IsRefused
    {
        get
        {
            lock (state.Lock)
                return state.IsRefused;
        }
    }

    /// <summary>Leaves the group when the token is cancelled.</summary>
    public async Task RunAsync(CancellationToken token)
    {
        while (!token.IsCancellationRequested)
        {
            try
            {
                await Signal.WaitAsync(await HeartbeatAsync(token).ConfigureAwait(false), token).ConfigureAwait(false);
            }
            catch (Exception e) when (!token.IsCancellationRequested)
            {
                Report(e);
                await Task.Delay(state.Settings.HeartbeatInterval, options.Clock, token)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (Exception) when (token.IsCancellationRequested)
            {
                break;
            }
        }

        // If this fails, the session timeout removes the member.
        _isMember = false;
        using CancellationTokenSource timeout = new(LeaveTimeout, options.Clock);
        Task leaving = LeaveAsync(timeout.Token);
        await leaving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _coordinator.DisposeAsync().ConfigureAwait(false);
    }

    private Task<ShareGroupHeartbeatResponse> LeaveAsync(CancellationToken token) =>
        _coordinator.CallAsync(Request(Leave), each => each.ErrorCode, default, token);

    private ShareGroupHeartbeatRequest Request(int epoch) => new()
    {
        GroupId = state.GroupId,
        MemberId = state.MemberId,
        MemberEpoch = epoch,

        // A full request gets the full assignment, so a lost response needs no special handling.
        SubscribedTopicNames = epoch == Leave ? null : [.. state.Topics],
    };

    /// <summary>Returns the time until the next heartbeat.</summary>
    private async Task<TimeSpan> HeartbeatAsync(CancellationToken token)
    {
        // A refused consumer would keep its part of the assignment from the others.
        if (IsRefused)
        {
            if (_epoch != Join)
                await LeaveAsync(token).ConfigureAwait(false);
            (_epoch, _isMember) = (Join, false);
            return state.Settings.HeartbeatInterval;
        }

        var response = await _coordinator.CallAsync(Request(_epoch), each => each.ErrorCode, default, token)
            .ConfigureAwait(false);
        if (_epoch != Join && response.ErrorCode
            is ErrorCode.UnknownMemberId or ErrorCode.FencedMemberEpoch or ErrorCode.GroupIdNotFound)
        {
            (_epoch, _isMember) = (Join, false);
            return options.RetryBackoff;
        }

        AdminClient.ThrowIfFailed(
            response.ErrorCode, $"share group '{state.GroupId}' rejected the member", response.ErrorMessage);
        lock (state.Lock)
        {
            state.Error = _isMember ? state.Error : null;
            (_epoch, _isMember, _hasJoined) = (response.MemberEpoch, true, true);
            if (response.Assignment?.TopicPartitions is { } topics)
                state.Assigned = [.. topics.SelectMany(each => each.Partitions, (each, i) => (each.TopicId, i))];
        }

        state.Signal.Set();
        double longest = state.Settings.HeartbeatInterval.TotalMilliseconds;
        return TimeSpan.FromMilliseconds(Math.Clamp(response.HeartbeatIntervalMs, 1, longest));
    }

    /// <summary>A member rides out an outage. One that has never joined is more likely misconfigured.</summary>
    private void Report(Exception error)
    {
        _isMember = false;
        if (error is RequestException { Code: ErrorCode.UnsupportedVersion })
        {
            error = new RequestException(
                ErrorCode.UnsupportedVersion,
                "the cluster does not support share groups",
                "in Apache Kafka, enable the feature `share.version`",
                error);
        }

        lock (state.Lock)
        {
            state.Warn("membership", error.Message);
            if (!_hasJoined || !Retriable.Is(error))
                state.Fail(error);
        }
    }
}
