using System.Runtime.CompilerServices;
using Broker.Server.Network;

namespace Broker.Server.Handlers.Departing;

/// <summary>
/// Moves clients to the new leaders when this broker stops (docs/design/client-failover.md). A client that supports
/// leader hints (KIP-951) gets one. Any other client's connection is closed after its last response, which makes it
/// refresh its metadata. Thread-safe.
/// </summary>
internal sealed class ControlledShutdown(ShutdownOptions options, TimeProvider time)
{
    private readonly ConditionalWeakTable<ClientSession, StrongBox<int>> _forwarded = [];
    private volatile bool _isInProgress;
    private volatile bool _isTransferred;
    private long _lastProduce;

    public ShutdownOptions Options => options;

    public bool IsInProgress => _isInProgress;

    /// <summary>Whether the active partitions have new leaders, or the wait for that has timed out.</summary>
    public bool IsTransferred => _isTransferred;

    public void Begin()
    {
        NoteProduce();
        _isInProgress = true;
    }

    public void CompleteTransfer() => _isTransferred = true;

    public void NoteProduce() => Volatile.Write(ref _lastProduce, time.GetTimestamp());

    public async Task UntilProducersLeftAsync()
    {
        long start = time.GetTimestamp();
        while (time.GetElapsedTime(Volatile.Read(ref _lastProduce)) < options.QuietPeriod
            && time.GetElapsedTime(start) < options.TransferTimeout)
        {
            await Task.Delay(options.PollInterval, time);
        }
    }

    /// <summary>Redirects a client whose request was forwarded. Returns whether its response gets a hint.</summary>
    public bool RedirectForwarded(ClientSession session, bool supportsHints)
    {
        if (!supportsHints)
        {
            if (_isInProgress)
                session.End();
            return false;
        }

        // A client changes leaders most cheaply when it has nothing else in flight.
        StrongBox<int> count = _forwarded.GetValue(session, _ => new());
        if (session.InFlight > 1 && ++count.Value < options.MaxForwardedWithoutHint)
            return false;

        count.Value = 0;
        return true;
    }

    /// <summary>Delays a NOT_LEADER_OR_FOLLOWER error until the client can find the new leaders.</summary>
    /// <param name="mustRespond">The client supports hints, or needs the other results in the response.</param>
    /// <returns>False if the connection is closed instead.</returns>
    public async ValueTask<bool> RedirectAsync(ClientSession session, bool mustRespond, Func<bool> hasNewLeaders)
    {
        while (!_isTransferred && !hasNewLeaders())
            await Task.Delay(options.PollInterval, time);
        if (!mustRespond)
            session.End();
        return mustRespond;
    }
}
