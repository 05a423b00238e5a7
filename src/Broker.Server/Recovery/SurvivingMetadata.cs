using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Controller.Copies;
using Broker.Storage;

namespace Broker.Server.Recovery;

/// <summary>Reads both stores of a survivor's metadata: a voter's log, and every broker's copy.</summary>
internal static class SurvivingMetadata
{
    /// <summary>Adds what a broker holds and has configured to its report.</summary>
    public static SurvivorReport AddInventory(
        SurvivorReport report, IReadOnlyDictionary<PartitionId, ReplicaPosition> replicas, BrokerOptions options,
        DataDirectory directory, BrokerEnvironment environment)
    {
        (SurvivorInventory inventory, string? problem) = Read(options, directory, environment);
        return report with
        {
            Inventory = inventory with { Replicas = replicas },
            Configured = [.. options.MetadataVoters.Select(voter => voter.Id)],
            Addresses = [.. options.MetadataVoters.Select(voter => new PeerAddress(voter.Id, voter.Address))],
            Notes = problem is null
                ? []
                : [$"On broker {options.Id}, {problem}. Metadata changes that no other log or copy has will be lost."],
        };
    }

    /// <summary>Returns an inventory without replicas, and why the copy is not used in full, if that is so.</summary>
    public static (SurvivorInventory Inventory, string? Problem) Read(
        BrokerOptions options, DataDirectory directory, BrokerEnvironment environment)
    {
        StoredMetadata log = environment.RequireMetadataStore().Read(directory.MetadataPath);
        (ClusterImage? image, string? problem) = ReadCopy(environment.Files, directory);
        SurvivorInventory inventory = new(options.Id, log, new Dictionary<PartitionId, ReplicaPosition>())
        {
            Copy = image is null
                ? StoredMetadata.None
                : new(image, LastTerm: 0, [.. options.MetadataVoters.Select(voter => voter.Id).Order()]),
        };
        return (inventory, problem is null ? null : $"{Path.Combine(directory.Root, ImageCopyFile.Name)} {problem}");
    }

    /// <summary>
    /// Unlike a start without the quorum, a recovery can use any committed image: the intact start of a corrupt file,
    /// one of an earlier incarnation, and one from before an interrupted recovery changed the cluster id.
    /// </summary>
    internal static (ClusterImage? Image, string? Problem) ReadCopy(IFileSystem files, DataDirectory directory)
    {
        if (!files.FileExists(Path.Combine(directory.Root, ImageCopyFile.Name)))
            return default;

        try
        {
            if (new ImageCopyFile(files, directory.Root).Read() is not ({ } header, { Index: > 0 } image))
                return (null, "is corrupt");
            if (image.ClusterId != directory.Cluster && !directory.Cluster.Supersedes(image.ClusterId))
                return (null, $"belongs to another cluster, {image.ClusterId}");
            return (image, image.Index < header.MinIndex ? $"ends at entry {image.Index} of {header.MinIndex}" : null);
        }
        catch (Exception failure)
            when (failure is StorageException or MetadataRecordException and not NewerVersionException)
        {
            return (null, $"is unreadable ({failure.Message})");
        }
    }
}
