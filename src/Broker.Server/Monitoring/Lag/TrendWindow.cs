using Broker.Protocol.Admin.Lag;

namespace Broker.Server.Monitoring.Lag;

/// <summary>
/// Compares a group's lag in the last minute with the minute before. Each counts with its lowest value, because lag
/// grows between any two commits. Not thread-safe.
/// </summary>
internal sealed class TrendWindow
{
    /// <summary>A group whose records are younger keeps up, whatever their number does.</summary>
    public const long KeepsUpMs = 30_000;

    private const int Slots = 8;
    private const long SlotMs = 15_000;
    private const long NoiseMs = 10_000;
    private const double NoiseShare = 0.02;

    private readonly List<(long Began, long AgeMs, long Lag)> _lows = new(Slots);

    /// <returns>Null until the window covers a minute, unless the group keeps up.</returns>
    public string? Add(long now, long ageMs, long lag)
    {
        if (_lows is [.., var last] && Math.Abs(now - last.Began) < SlotMs)
        {
            _lows[^1] = (last.Began, Math.Min(last.AgeMs, ageMs), Math.Min(last.Lag, lag));
        }
        else
        {
            if (_lows.Count == Slots)
                _lows.RemoveAt(0);
            _lows.Add((now, ageMs, lag));
        }

        int half = _lows.Count / 2;
        (long AgeMs, long Lag) after = LowOf(half, _lows.Count);
        if (after.AgeMs <= KeepsUpMs)
            return LagStatus.Steady;
        if (_lows.Count <= Slots / 2)
            return null;

        // The records of a bulk load have one age, so a replay of them shows only in their number.
        (long AgeMs, long Lag) before = LowOf(0, half);
        return after.AgeMs < before.AgeMs - NoiseMs || after.Lag < before.Lag * (1 - NoiseShare) ? LagStatus.CatchingUp
            : after.AgeMs > before.AgeMs + NoiseMs ? LagStatus.FallingBehind
            : LagStatus.Steady;
    }

    private (long AgeMs, long Lag) LowOf(int first, int end)
    {
        (long ageMs, long lag) = (long.MaxValue, long.MaxValue);
        for (int at = first; at < end; at++)
            (ageMs, lag) = (Math.Min(ageMs, _lows[at].AgeMs), Math.Min(lag, _lows[at].Lag));
        return (ageMs, lag);
    }
}
