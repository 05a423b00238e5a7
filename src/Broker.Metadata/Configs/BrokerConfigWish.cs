using System.Collections.Immutable;
using Broker.Model;

namespace Broker.Metadata;

/// <summary>A broker whose configs somebody wants changed, or all brokers together.</summary>
/// <param name="Broker"><see cref="BrokerId.None"/> for all brokers that have no value of their own.</param>
/// <param name="ReplacesAll">Whatever is set and not named goes back to what the broker has by itself.</param>
/// <param name="Changes">
/// Each sets or deletes another config. Names and values are judged by the broker that was asked: what there is to
/// configure is its own business.
/// </param>
/// <param name="IsDraining">Whether the broker is to leave; null leaves that as it is.</param>
internal sealed record BrokerConfigWish(
    BrokerId Broker, bool ReplacesAll, ImmutableArray<ConfigChange> Changes, bool? IsDraining);
