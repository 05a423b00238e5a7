using System.Collections.Immutable;

namespace Broker.Chaos.Faults;

/// <summary>When what is done to whom: a function of the seed and the faults, without end.</summary>
/// <param name="seed">Decides all of it.</param>
/// <param name="faults">What may be done.</param>
/// <param name="aims">To whom, if a fault can be aimed so; empty: to whoever it can be aimed at.</param>
internal sealed class Schedule(int seed, ImmutableArray<Fault> faults, ImmutableArray<Aim> aims)
{
    /// <summary>No fault that comes first in its round is over earlier.</summary>
    public static readonly TimeSpan ShortestFault = TimeSpan.FromSeconds(2);

    public static readonly TimeSpan UsualLongestFault = TimeSpan.FromSeconds(12);

    private const double ChanceOfTwo = 0.4;

    private static readonly (double Least, double Most) QuietSeconds = (2, 7);
    private static readonly (double Least, double Most) SequentialQuietSeconds = (1.5, 3);

    // Of the time of a round's first fault: one hits what the other has weakened, and may be over before it.
    private static readonly (double Least, double Most) SecondBegins = (0, 0.5);
    private static readonly (double Least, double Most) SecondLasts = (0.2, 0.5);

    /// <summary>Only sustained faults last longer; at least <see cref="ShortestFault"/>.</summary>
    public TimeSpan LongestFault { get; init; } = UsualLongestFault;

    /// <summary>The minimum duration of a fault that <see cref="Fault.IsSustained"/>.</summary>
    public TimeSpan SustainedFault { get; init; }

    /// <summary>If set, the duration of the first fault of every round.</summary>
    public TimeSpan? FixedDuration { get; init; }

    /// <summary>Takes the faults one at a time and in order, so that even a short run injects each.</summary>
    public bool IsSequential { get; init; }

    /// <summary>What all brokers have from the first round to the last, besides.</summary>
    public ImmutableArray<Strike> Throughout { get; private init; } = [];

    public Schedule With(IEnumerable<Fault> throughout) => new(seed, faults, aims)
    {
        LongestFault = LongestFault,
        SustainedFault = SustainedFault,
        FixedDuration = FixedDuration,
        IsSequential = IsSequential,
        Throughout =
        [
            .. throughout.Select(fault => new Strike(fault, Aim.All, seed, TimeSpan.Zero, Timeout.InfiniteTimeSpan)),
        ],
    };

    public IEnumerable<Round> Rounds()
    {
        Random dice = new(seed);
        for (int round = 0; !faults.IsEmpty; round++)
        {
            Fault[] shuffled = IsSequential ? [faults[round % faults.Length]] : [.. faults];
            dice.Shuffle(shuffled);
            bool areTwo = dice.NextDouble() < ChanceOfTwo
                && shuffled.Length > 1 && !shuffled.Take(2).Any(fault => fault.IsAlone);
            TimeSpan quiet = TimeSpan.FromSeconds(Draw(dice, IsSequential ? SequentialQuietSeconds : QuietSeconds));
            TimeSpan broken = TimeSpan.FromSeconds(Draw(dice, (ShortestFault.TotalSeconds, LongestFault.TotalSeconds)));
            if (shuffled[0].IsSustained && broken < SustainedFault)
                broken = SustainedFault;
            broken = FixedDuration ?? shuffled[0].UsualDuration ?? broken;
            Strike first = new(shuffled[0], AimOf(shuffled[0], dice), dice.Next(), TimeSpan.Zero, broken);
            yield return new Round(quiet, !areTwo ? [first] :
            [
                first,
                new Strike(
                    shuffled[1],
                    AimOf(shuffled[1], dice),
                    dice.Next(),
                    broken * Draw(dice, SecondBegins),
                    broken * Draw(dice, SecondLasts)),
            ]);
        }
    }

    private Aim AimOf(Fault fault, Random dice)
    {
        Aim[] wanted = [.. fault.Aims.Intersect(aims)];
        IReadOnlyList<Aim> possible = wanted.Length > 0 ? wanted : fault.Aims;
        return possible[dice.Next(possible.Count)];
    }

    private static double Draw(Random dice, (double Least, double Most) range) =>
        range.Least + (dice.NextDouble() * (range.Most - range.Least));
}
