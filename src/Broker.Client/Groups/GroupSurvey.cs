using Broker.Model;

namespace Broker.Client.Groups;

/// <summary>The groups of the coordinators that responded.</summary>
/// <param name="Groups">The groups, sorted by id and without duplicates.</param>
/// <param name="Silent">
/// The brokers that did not respond or returned an error, with the reason. Their groups may be missing.
/// </param>
public sealed record GroupSurvey(IReadOnlyList<GroupListing> Groups, IReadOnlyDictionary<BrokerId, string> Silent);
