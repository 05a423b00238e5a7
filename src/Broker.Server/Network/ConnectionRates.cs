using Broker.Server.Configuration;

namespace Broker.Server.Network;

/// <summary>Applies max.connection.creation.rate to a broker and to each of its listeners. Thread-safe.</summary>
internal sealed class ConnectionRates(TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly long _start = time.GetTimestamp();
    private readonly Dictionary<string, double> _listenersPaidUntil = [];
    private double _brokerPaidUntil = double.NegativeInfinity;

    /// <summary>Counts a connection, and returns how long its listener must wait before it serves it.</summary>
    public TimeSpan Charge(string listener, ConnectionLimits limits)
    {
        int ofListener = limits.OfListener(listener, Settings.ConnectionRate);
        if (Math.Min(limits.MaxCreationRate, ofListener) == int.MaxValue)
            return TimeSpan.Zero;

        lock (_gate)
        {
            double now = time.GetElapsedTime(_start).TotalSeconds;
            _brokerPaidUntil = Extend(_brokerPaidUntil, limits.MaxCreationRate, now);
            double own = _listenersPaidUntil[listener] =
                Extend(_listenersPaidUntil.GetValueOrDefault(listener, double.NegativeInfinity), ofListener, now);
            return TimeSpan.FromSeconds(Math.Max(0, Math.Max(_brokerPaidUntil, own) - now));
        }
    }

    // The burst is one second's worth. As in Kafka, no connection waits longer than that, even at a rate of 0.
    private static double Extend(double paidUntil, int rate, double now) =>
        Math.Min(Math.Max(paidUntil, now - 1) + (1.0 / rate), now + 1);
}
