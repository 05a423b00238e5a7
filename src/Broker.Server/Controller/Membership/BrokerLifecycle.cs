using Broker.Metadata;
using Broker.Model;
using Broker.Server.Controller.Messages;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Controller.Membership;

/// <summary>
/// Maintains this broker's membership. Registers it, again whenever the metadata leader does not know this process or
/// its static settings, and then sends heartbeats with its leadership reports.
/// </summary>
internal sealed class BrokerLifecycle(
    Func<BrokerWish> wish,
    ControllerRoute route,
    MetadataWatch watch,
    LeadershipReporter reporter,
    ControllerTimings timings,
    TimeProvider time,
    ILogger logger)
{
    /// <summary>Limits the metadata entries that a steady trickle of leader changes causes.</summary>
    public const int MaxBeatsPerTick = 4;

    private readonly TaskCompletionSource _registered = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _leaving;
    private (long Since, int Beats) _burst;
    private volatile string? _refusal;

    /// <summary>Why the cluster keeps rejecting the registration; otherwise null. Any thread.</summary>
    public string? Refusal => _refusal;

    /// <summary>Must not touch the disk.</summary>
    public Func<int> DiskPercent { get; init; } = () => 0;

    public Func<bool> IsImpaired { get; init; } = () => false;

    /// <summary>Called whenever the metadata leader accepts a registration or a heartbeat.</summary>
    public Action Acknowledged { get; init; } = () => { };

    public ImageLease? Lease { get; init; }

    /// <summary>See <see cref="StaticSettingsReported"/>.</summary>
    public IReadOnlyDictionary<string, string>? Settings { get; init; }

    /// <summary>Completes when this process's first registration is accepted.</summary>
    public Task Registered => _registered.Task;

    // The shared tick can double an interval, which a short session timeout does not allow.
    private TimeProvider HeartbeatClock => timings.Session >= 6 * timings.Heartbeat ? SharedTick.Of(time) : time;

    public async Task RunAsync(CancellationToken cancellation)
    {
        bool known = false;
        while (!_leaving)
        {
            known = known ? await BeatAsync(cancellation) : await RegisterAsync(cancellation);
            if (known)
                await RestAsync(cancellation);
            else
                await Task.Delay(timings.Tick, time, cancellation);
        }

        await Task.Delay(Timeout.InfiniteTimeSpan, time, cancellation);
    }

    /// <summary>Reports the shutdown, so that the broker is fenced without waiting for its session timeout.</summary>
    public async Task LeaveAsync(CancellationToken cancellation)
    {
        _leaving = true;
        BrokerRegistered self = wish().Details;
        await route.AskAsync(
            new BrokerHeartbeat(self.Broker, self.Process, [], Leaving: true), timings.Failover, cancellation);
    }

    private async Task<bool> RegisterAsync(CancellationToken cancellation)
    {
        var request = new RegisterBroker(wish()) { Settings = Settings };
        ControllerReply? reply = await route.AskAsync(request, timings.Call, cancellation);
        switch (reply?.Status)
        {
            case ControllerStatus.Done:
                ControllerLog.Registered(logger, wish().Details.Broker, reply.Index);
                Acknowledged();
                _refusal = null;
                _registered.TrySetResult();
                return true;
            case ControllerStatus.Refused when reply.Refusal is { } refusal && IsForGood(refusal.Reason):
                throw new RefusedByClusterException(refusal.Message);
            case ControllerStatus.Refused:
                // The broker keeps trying, because it takes over when the other process stops.
                string reason = reply.Refusal?.Message ?? "no reason given";
                ControllerLog.RegistrationRefused(logger, reason == _refusal ? LogLevel.Debug : LogLevel.Error, reason);
                _refusal = reason;
                await Task.Delay(timings.Heartbeat, time, cancellation);
                return false;
            default:
                return false;
        }
    }

    // A retry cannot succeed: the broker needs another release or another data directory.
    private static bool IsForGood(RefusalReason reason) =>
        reason is RefusalReason.UnsupportedLevel or RefusalReason.WrongCluster;

    private async Task<bool> BeatAsync(CancellationToken cancellation)
    {
        BrokerRegistered self = wish().Details;
        var beat = new BrokerHeartbeat(self.Broker, self.Process, reporter.Take(watch.Image), Leaving: false)
        {
            DiskPercent = DiskPercent(),
            IsImpaired = IsImpaired(),
        };
        long sentAt = time.GetTimestamp();
        ControllerReply? reply = await route.AskAsync(beat, timings.Heartbeat, cancellation);
        if (reply?.Status == ControllerStatus.Done)
        {
            Acknowledged();
            Lease?.Renew(sentAt, reply.Index);
        }

        return reply?.Status != ControllerStatus.RegisterFirst;
    }

    // A heartbeat is sent before the interval ends only if there is a report. Repeated ones are a tick apart.
    private async Task RestAsync(CancellationToken cancellation)
    {
        TimeSpan left = timings.Tick - time.GetElapsedTime(_burst.Since);
        _burst = left > TimeSpan.Zero ? (_burst.Since, _burst.Beats + 1) : (time.GetTimestamp(), 1);
        if (_burst.Beats >= MaxBeatsPerTick)
            await Task.Delay(left, time, cancellation);
        await (reporter.HasUnsaid
            ? reporter.Due.UntilAsync(() => reporter.IsUrgent, timings.Tick, time, cancellation)
            : reporter.Due.UntilAsync(() => reporter.HasUnsaid, timings.Heartbeat, HeartbeatClock, cancellation));
    }
}
