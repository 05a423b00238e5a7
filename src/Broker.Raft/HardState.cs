using Broker.Model;

namespace Broker.Raft;

/// <summary>The paper's <c>currentTerm</c> and <c>votedFor</c>, which must survive a restart (§3.8).</summary>
/// <param name="VotedFor">The candidate voted for in that term, or <see cref="BrokerId.None"/>.</param>
internal readonly record struct HardState(Term Term, BrokerId VotedFor)
{
    /// <summary>The state of a replica that has never taken part in an election.</summary>
    public static readonly HardState Initial = new(Term.Zero, BrokerId.None);
}
