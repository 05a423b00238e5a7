using System.Collections.Immutable;
using Broker.Model;

namespace Broker.Metadata;

/// <summary>
/// The metadata from which a recovery continues: the most recent log that includes the newest copy, or else that copy.
/// A log keeps its uncommitted tail, because the lost leader may have committed and acknowledged it. Pure.
/// </summary>
/// <param name="Broker">The survivor that has the image.</param>
/// <param name="Metadata">The image, with the highest known term and the last known voters.</param>
/// <param name="IsCopy">Whether the image is from the survivor's copy, and not from its log.</param>
internal sealed record MetadataChoice(BrokerId Broker, StoredMetadata Metadata, bool IsCopy)
{
    /// <summary>The image is empty if no survivor has metadata.</summary>
    public static MetadataChoice Of(IEnumerable<SurvivorInventory> inventories)
    {
        SurvivorInventory[] survivors =
            [.. inventories.OrderByDescending(each => each.Metadata.Position).ThenBy(each => each.Broker)];
        SurvivorInventory newest = survivors.MaxBy(each => each.Copy.Image.Index)!;
        if (newest.Copy is not { Image.Index: > 0 } copy)
            return new MetadataChoice(survivors[0].Broker, survivors[0].Metadata, IsCopy: false);

        SurvivorInventory? voter = survivors.FirstOrDefault(each => each.Metadata.Includes(copy.Image));
        ClusterImage image = voter?.Metadata.Image ?? copy.Image;
        ImmutableArray<BrokerId> voters = survivors.Select(each => each.Metadata)
            .FirstOrDefault(log => log.Image.ClusterId == image.ClusterId && !log.Voters.IsEmpty, copy).Voters;
        return new MetadataChoice(
            (voter ?? newest).Broker, new(image, survivors[0].Metadata.LastTerm, voters), IsCopy: voter is null);
    }
}
