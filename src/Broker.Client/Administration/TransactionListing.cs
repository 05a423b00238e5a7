using Broker.Model;

namespace Broker.Client.Administration;

/// <summary>A transactional id and its state, such as <c>Ongoing</c> or <c>CompleteCommit</c>.</summary>
public sealed record TransactionListing(string Id, string State, ProducerId ProducerId);
