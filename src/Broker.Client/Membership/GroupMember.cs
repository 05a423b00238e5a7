using Broker.Client.Connections;
using Broker.Client.Consuming;
using Broker.Client.Metadata;
using Broker.Client.Telemetry;
using Broker.Model;
using Broker.Protocol;
using Microsoft.Extensions.Logging;

namespace Broker.Client.Membership;

/// <summary>
/// Keeps a consumer in its group: runs one protocol until the membership ends, gives up the lost partitions, and joins
/// again. Also holds what both protocols use.
/// </summary>
internal sealed class GroupMember(
    ClientOptions options,
    ConsumerOptions settings,
    MetadataCache metadata,
    ConsumerState state,
    GroupOffsets offsets,
    Func<RebalanceCallbacks?> callbacks)
{
    private static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(5);

    private readonly Rebalancer _rebalancer = new(options, settings, state, offsets, callbacks);
    private readonly Signal _wake = new(options.Clock);
    private readonly CancellationTokenSource _closing = new();
    private readonly ILogger _log = options.CreateLogger();
    private CoordinatorChannel _coordinator = new(options, metadata, offsets.GroupId, CoordinatorChannel.Group);
    private Task _running = Task.CompletedTask;
    private bool _isRunning;
    private bool _hasJoined;
    private long _quietUntil;
    private readonly long _joinDeadline = Deadlines.After(options, settings.SessionTimeout);
    private volatile bool _isChanging;
    private (long Polls, long At) _progress = (-1, 0);

    public string GroupId => offsets.GroupId;

    public Subscription Subscription { get; } = new(options, settings, metadata, offsets.Initial);

    public TopicPartition[] Owned => state.Partitions();

    /// <summary>Whether the change from <see cref="BeginChange"/> is still being applied.</summary>
    public bool IsChanging => _isChanging;

    /// <summary>The caller holds the state's lock.</summary>
    public void Subscribe(TopicFilter filter)
    {
        Subscription.Filter = filter;
        (state.IsSubscribed, state.FatalError) = (true, null);
        if (!_isRunning)
            (_isRunning, _running) = (true, Task.Run(() => RunAsync(_closing.Token)));
        _wake.Set();
    }

    public async Task CloseAsync()
    {
        await _rebalancer.CloseAsync().ConfigureAwait(false);
        await _closing.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
        await _coordinator.DisposeAsync().ConfigureAwait(false);
        state.Update(() => (state.IsSubscribed, state.FatalError) = (false, null));
    }

    public void Joined(string memberId, int epoch) =>
        (offsets.Generation, _hasJoined) = (new Generation(memberId, epoch, settings.GroupInstanceId), true);

    /// <summary>Applies an assignment in the background, so that heartbeats continue.</summary>
    public void BeginChange(IReadOnlyCollection<TopicPartition> target)
    {
        _isChanging = true;
        _ = ChangeAsync();

        async Task ChangeAsync()
        {
            await _rebalancer.ChangeToAsync(target).ConfigureAwait(false);
            _isChanging = false;
            _wake.Set();
        }
    }

    /// <summary>Calls the coordinator, retrying for at most the session timeout.</summary>
    public Task<TResponse> CallAsync<TResponse>(
        IRequestFor<TResponse> request, Func<TResponse, ErrorCode> codeOf, CancellationToken token)
        where TResponse : class, IResponse, new()
    {
        bool waitsForGroup = request.ApiKey is ApiKey.JoinGroup or ApiKey.SyncGroup;
        CallOptions call = new(settings.SessionTimeout, waitsForGroup ? settings.MaxProcessingTime : default);
        return _coordinator.CallAsync(request, codeOf, call, token);
    }

    /// <summary>Waits until the next heartbeat is due. False if the application has stopped reading.</summary>
    public async Task<bool> WaitAsync(TimeSpan interval, CancellationToken token)
    {
        await _wake.WaitAsync(interval, token).ConfigureAwait(false);
        await Subscription.RefreshIfDueAsync(token).ConfigureAwait(false);
        return !IsStalled();
    }

    public void Check(ErrorCode code, string? message = null) => AdminClient.ThrowIfFailed(
        code,
        $"group '{GroupId}' rejected the member",
        code switch
        {
            ErrorCode.FencedInstanceId or ErrorCode.UnreleasedInstanceId =>
                $"another consumer holds the GroupInstanceId '{settings.GroupInstanceId}'",
            ErrorCode.InconsistentGroupProtocol => message ?? "the other members use a different protocol or Assignor",
            ErrorCode.InvalidSessionTimeout =>
                "SessionTimeout must lie between group.min.session.timeout.ms and group.max.session.timeout.ms",
            _ => message,
        });

    private bool IsStalled()
    {
        lock (state.Lock)
        {
            if (state.IsWaiting || state.Polls != _progress.Polls || _rebalancer.IsClosing)
                _progress = (state.Polls, options.Clock.GetTimestamp());
            return options.Clock.GetElapsedTime(_progress.At) > settings.MaxProcessingTime;
        }
    }

    private async Task RunAsync(CancellationToken token)
    {
        IMembershipProtocol protocol =
            settings.Protocol == RebalanceProtocol.Classic || settings.Assignor == AssignmentStrategy.CooperativeSticky
                ? new ClassicProtocol(this, settings)
                : new ConsumerProtocol(this, settings);
        try
        {
            while (true)
            {
                protocol = await RunOneMembershipAsync(protocol, token).ConfigureAwait(false);
                await LoseAsync().ConfigureAwait(false);
                await Task.Delay(options.RetryBackoffMax, options.Clock, token).ConfigureAwait(false);
            }
        }
        catch (Exception e)
        {
            await Task.WhenAll(LoseAsync(), LeaveAsync(protocol)).ConfigureAwait(false);
            if (token.IsCancellationRequested)
                return;
            _log.GroupStepFailed(GroupId, "membership", e.Message);
            state.Update(() => (state.FatalError, _isRunning) = (e, false));
        }
    }

    /// <summary>Returns the protocol with which to join again; throws if joining again would not help.</summary>
    private async Task<IMembershipProtocol> RunOneMembershipAsync(IMembershipProtocol protocol, CancellationToken token)
    {
        try
        {
            await Subscription.RefreshIfDueAsync(token).ConfigureAwait(false);
            while (Subscription.Topics.Length == 0 || IsStalled() || IsChanging)
                await WaitAsync(settings.HeartbeatInterval, token).ConfigureAwait(false);
            await protocol.RunAsync(token).ConfigureAwait(false);
            _log.GroupStepFailed(GroupId, "membership", "the application did not read within MaxProcessingTime");
            await offsets.FinalCommitAsync().ConfigureAwait(false);
            await Task.WhenAll(LoseAsync(), LeaveAsync(protocol)).ConfigureAwait(false);
        }
        catch (RequestException e) when (settings.Protocol == RebalanceProtocol.Auto && protocol is ConsumerProtocol
            && offsets.Generation is null && e.Code is ErrorCode.UnsupportedVersion or ErrorCode.GroupIdNotFound)
        {
            return new ClassicProtocol(this, settings);
        }
        catch (Exception e) when (Retriable.Is(e) || (e is RequestException request && CanRejoin(request.Code)))
        {
            ReportRetry(e);
        }

        return protocol;
    }

    /// <summary>A member rides out an outage. One that has never joined is more likely misconfigured.</summary>
    private void ReportRetry(Exception cause)
    {
        options.ReportWait($"group '{GroupId}'", cause.Message);
        if (offsets.Generation is null && !Deadlines.HasPassed(options, _quietUntil))
            return;
        _quietUntil = Deadlines.After(options, settings.SessionTimeout / 4);
        _log.GroupStepFailed(GroupId, "membership", cause.Message);
        if (!_hasJoined && Deadlines.HasPassed(options, _joinDeadline))
            state.Update(() => state.Error ??= cause);
    }

    // A static member that restarts after a crash gets its instance id back when the old session expires.
    private bool CanRejoin(ErrorCode code) =>
        code is ErrorCode.UnknownMemberId or ErrorCode.FencedMemberEpoch or ErrorCode.IllegalGeneration
        || (code == ErrorCode.GroupIdNotFound && offsets.Generation is not null)
        || (code == ErrorCode.UnreleasedInstanceId && !Deadlines.HasPassed(options, _joinDeadline));

    private Task LoseAsync()
    {
        offsets.Generation = null;
        return _rebalancer.ChangeToAsync([]);
    }

    private async Task LeaveAsync(IMembershipProtocol protocol)
    {
        // An abandoned JoinGroup may be blocking the connection.
        await _coordinator.DisposeAsync().ConfigureAwait(false);
        _coordinator = new(options, metadata, GroupId, CoordinatorChannel.Group);

        // If this fails, the session timeout removes the member.
        using CancellationTokenSource timeout = new(LeaveTimeout, options.Clock);
        using CancellationTokenRegistration abort = state.CloseDeadline.Token.Register(timeout.Cancel);
        await protocol.LeaveAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}

internal interface IMembershipProtocol
{
    /// <summary>Joins and stays a member. Returns if the application stalls, and throws on any other end.</summary>
    Task RunAsync(CancellationToken token);

    Task LeaveAsync(CancellationToken token);
}
