using System.Collections.Immutable;
using Broker.Model;
using MessagePack;

namespace Broker.Metadata;

/// <summary>
/// A broker's static settings that can discard data or that brokers must agree on. Defaults are omitted. They replace
/// those of its last registration, and stay until it is unregistered.
/// </summary>
[MessagePackObject]
internal sealed record StaticSettingsReported(
    [property: Key(0)] BrokerId Broker,
    [property: Key(1)] ImmutableSortedDictionary<string, string> Settings) : MetadataRecord
{
    /// <summary>Returns null if the image has these settings.</summary>
    public static StaticSettingsReported? IfChanged(
        ClusterImage image, BrokerId broker, IReadOnlyDictionary<string, string>? settings) =>
        settings is null
        || (image.StaticSettings.TryGetValue(broker, out var stored)
            && stored.Count == settings.Count && settings.All(stored.Contains))
            ? null
            : new(broker, settings.ToImmutableSortedDictionary(StringComparer.Ordinal));
}
