using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Controller;

/// <summary>The disk space reports that were collected from the brokers.</summary>
/// <param name="Reports">Omits brokers of releases that do not support the call.</param>
/// <param name="Silent">The other brokers that returned no valid report.</param>
internal sealed record DiskSurvey(
    IReadOnlyDictionary<BrokerId, RoomReport> Reports, ImmutableSortedSet<BrokerId> Silent)
{
    public static readonly DiskSurvey Nothing = new(ImmutableSortedDictionary<BrokerId, RoomReport>.Empty, []);
}
