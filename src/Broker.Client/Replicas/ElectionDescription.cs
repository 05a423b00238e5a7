using Broker.Model;

namespace Broker.Client.Replicas;

/// <summary>A leader election of a partition.</summary>
/// <param name="At">When the reporting broker learned of the leader.</param>
/// <param name="Reason">
/// Why the leader campaigned: <c>asked</c> (the first election of a new partition), <c>silence</c> (election timeout),
/// <c>processGone</c> (the previous leader's process ended) or <c>handedOver</c> (leadership transfer). Empty if
/// another broker reported the election.
/// </param>
internal sealed record ElectionDescription(Term Term, BrokerId Leader, DateTimeOffset At, string Reason);
