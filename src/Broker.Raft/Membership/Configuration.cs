using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Broker.Model;

namespace Broker.Raft;

/// <summary>
/// A group's membership (chapter 4): its voters, and its learners, which are the non-voting members of §4.2.1. While
/// the voters change, the configuration is joint (C_old,new, §4.3). It then has two <i>halves</i>, the new and the
/// outgoing voters, and every decision needs a majority of both. All quorum calculations are here, as pure functions of
/// per-voter values. Immutable; the payload of a configuration entry.
/// </summary>
internal sealed class Configuration : IEquatable<Configuration>
{
    private readonly ImmutableArray<VoterSet> _halves;

    private Configuration(VoterSet voters, VoterSet? outgoing, ImmutableArray<BrokerId> learners)
    {
        Voters = voters;
        Outgoing = outgoing;
        Learners = learners;
        _halves = outgoing is null ? [voters] : [voters, outgoing];
        AllVoters = [.. _halves.SelectMany(half => half.Voters).Distinct().Order()];
        Members = [.. AllVoters.Concat(learners).Distinct().Order()];
    }

    /// <summary>The voters. In a joint configuration, those of C_new.</summary>
    public VoterSet Voters { get; }

    /// <summary>The voters of C_old in a joint configuration; otherwise null.</summary>
    public VoterSet? Outgoing { get; }

    /// <summary>
    /// The learners, ascending. In a joint configuration this may include an outgoing voter, which votes until C_new
    /// makes it a learner.
    /// </summary>
    public ImmutableArray<BrokerId> Learners { get; }

    public bool IsJoint => Outgoing is not null;

    /// <summary>The voters of both halves, ascending.</summary>
    public ImmutableArray<BrokerId> AllVoters { get; }

    /// <summary>All servers that receive the log: voters and learners, ascending.</summary>
    public ImmutableArray<BrokerId> Members { get; }

    /// <summary>
    /// The smaller quorum size of the halves. At least this many voters of each have a committed entry.
    /// </summary>
    public int Majority => Math.Min(Voters.Majority, (Outgoing ?? Voters).Majority);

    /// <summary>Creates a configuration that is not joint.</summary>
    /// <param name="learners">The learners. None may be in <paramref name="voters"/>.</param>
    public static Configuration Of(VoterSet voters, params ReadOnlySpan<BrokerId> learners)
    {
        ImmutableArray<BrokerId> sorted = [.. learners.ToArray().Distinct().Order()];
        ArgumentOutOfRangeException.ThrowIfGreaterThan(sorted.Length, VoterSet.MaxVoters, nameof(learners));
        foreach (BrokerId learner in sorted)
        {
            if (voters.Contains(learner))
                throw new ArgumentException($"{learner} is already a voter", nameof(learners));
        }

        return new Configuration(voters, null, sorted);
    }

    public bool IsVoter(BrokerId broker) => AllVoters.BinarySearch(broker) >= 0;

    public bool IsLearner(BrokerId broker) => !IsVoter(broker) && Learners.BinarySearch(broker) >= 0;

    /// <summary>Whether a majority of the voters agrees; if joint, a majority of both halves.</summary>
    public bool IsAgreed(Func<BrokerId, bool> agrees)
    {
        foreach (VoterSet half in _halves)
        {
            if (half.Count(agrees) < half.Majority)
                return false;
        }

        return true;
    }

    /// <summary>
    /// Whether a majority of the voters votes for the candidate; if joint, a majority of both halves.
    /// </summary>
    /// <remarks>
    /// If a half has two voters and one abstains, the other's vote is enough. That voter has every committed entry, so
    /// it rejects any candidate that lacks one. The abstaining voter neither leads nor counts until a leader of this or
    /// a later term has repaired it.
    /// </remarks>
    public bool Elects(BrokerId candidate, Func<BrokerId, bool> votes, Func<BrokerId, bool> abstains)
    {
        foreach (VoterSet half in _halves)
        {
            bool isLoneOfTwo = half.Voters.Length == 2 && !abstains(candidate)
                && half.Count(votes) == 1 && half.Count(abstains) == 1;
            if (half.Count(votes) < half.Majority && !isLoneOfTwo)
                return false;
        }

        return true;
    }

    /// <summary>Returns the highest value that a majority has reached; if joint, a majority of both halves.</summary>
    public long ReachedByMajority(Func<BrokerId, long> reached)
    {
        long least = long.MaxValue;
        foreach (VoterSet half in _halves)
            least = Math.Min(least, half.ReachedBy(half.Majority, reached));

        return least;
    }

    /// <summary>
    /// Returns the highest value that at least one voter of every majority has reached; if joint, in both halves.
    /// </summary>
    public long ReachedByBlocking(Func<BrokerId, long> reached)
    {
        long least = long.MaxValue;
        foreach (VoterSet half in _halves)
            least = Math.Min(least, half.ReachedBy(half.Blocking, reached));

        return least;
    }

    /// <summary>
    /// Returns the highest value that <paramref name="count"/> voters have reached; if joint, that many in both halves.
    /// </summary>
    public long ReachedBy(int count, Func<BrokerId, long> reached)
    {
        long least = long.MaxValue;
        foreach (VoterSet half in _halves)
            least = Math.Min(least, half.ReachedBy(count, reached));

        return least;
    }

    /// <summary>Counts the voters that satisfy a predicate; if joint, the lower count of the two halves.</summary>
    public int Count(Func<BrokerId, bool> holds)
    {
        int least = int.MaxValue;
        foreach (VoterSet half in _halves)
            least = Math.Min(least, half.Count(holds));

        return least;
    }

    public bool Equals(Configuration? other) =>
        other is not null && Voters.Equals(other.Voters) && Equals(Outgoing, other.Outgoing)
        && Learners.AsSpan().SequenceEqual(other.Learners.AsSpan());

    public override bool Equals(object? obj) => Equals(obj as Configuration);

    public override int GetHashCode() =>
        (((Voters.GetHashCode() * 397) ^ (Outgoing?.GetHashCode() ?? 0)) * 397) ^ Learners.Length;

    public override string ToString() =>
        $"{Voters}{(IsJoint ? $" of {Outgoing}" : "")}{(Learners.IsEmpty ? "" : $" + {string.Join(", ", Learners)}")}";

    /// <summary>
    /// Returns the next step towards <paramref name="target"/>: the target itself if it has the same voters, otherwise
    /// C_old,new.
    /// </summary>
    public Configuration Towards(Configuration target) =>
        target.Voters.Equals(Voters) ? target : new Configuration(target.Voters, Voters, target.Learners);

    /// <summary>Returns C_new, which ends this joint configuration, or this configuration if it is not joint.</summary>
    public Configuration Left() => IsJoint ? new Configuration(Voters, null, Learners) : this;

    internal static bool TryCreate(
        VoterSet voters, VoterSet? outgoing, BrokerId[] learners, [NotNullWhen(true)] out Configuration? result)
    {
        result = null;
        if (Array.Exists(learners, voters.Contains))
            return false;

        result = new Configuration(voters, outgoing, [.. learners]);
        return true;
    }
}
