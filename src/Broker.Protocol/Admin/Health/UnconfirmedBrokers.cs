using Broker.Model;

namespace Broker.Protocol.Admin.Health;

/// <summary>The registered brokers that have not confirmed that they have every committed metadata change.</summary>
/// <param name="Brokers">In ascending order.</param>
/// <param name="Warning">Names them, and says whether they still delete data. Null if all have confirmed.</param>
public sealed record UnconfirmedBrokers(IReadOnlyList<BrokerId> Brokers, string? Warning);
