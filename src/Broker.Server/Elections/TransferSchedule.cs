using Broker.Metadata;

namespace Broker.Server.Elections;

/// <summary>
/// Spreads one decision about preferred leaders over several rounds. A decision examines every misplaced leadership,
/// and a round transfers only a few, so deciding in each round would take quadratic time. One caller at a time.
/// </summary>
internal sealed class TransferSchedule
{
    internal const int ExaminedPerRound = 250;
    internal const int MaxIdleRounds = 4;

    private Handover[][] _rounds = [];
    private int _next;
    private int _length;

    /// <summary>Drops and returns the remaining transfers. The next round decides again.</summary>
    public Handover[] Clear()
    {
        Handover[] dropped = [.. _rounds.Skip(_next).SelectMany(round => round)];
        (_rounds, _next, _length) = ([], 0, 0);
        return dropped;
    }

    /// <param name="misplaced">The number of leaderships that a decision would examine.</param>
    /// <param name="decide">Returns at most the given number of transfers.</param>
    public Handover[] NextRound(int misplaced, int rate, Func<int, IReadOnlyList<Handover>> decide)
    {
        if (_next == _length)
        {
            (_next, _length) = (0, 1 + (misplaced / ExaminedPerRound));
            _rounds = [.. decide(_length * rate).Chunk(rate)];
            _length = Math.Min(_length, Math.Max(_rounds.Length, MaxIdleRounds));
        }

        return _rounds.ElementAtOrDefault(_next++) ?? [];
    }
}
