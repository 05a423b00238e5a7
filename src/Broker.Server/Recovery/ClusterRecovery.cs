using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Storage;

namespace Broker.Server.Recovery;

/// <summary>
/// Plans and requests the recovery from the permanent loss of a majority, on one stopped survivor. The survivors carry
/// it out together when they start. Holds the data directory's lock until it is disposed. Not thread-safe.
/// </summary>
internal sealed class ClusterRecovery : IDisposable
{
    internal const string NoMetadata =
        "No survivor has a readable metadata log or metadata.copy. Name every broker that still has its data in "
        + "--survivors, and run the same release on all. Otherwise restore a backup with 'broker restore'.";

    private readonly BrokerOptions _options;
    private readonly BrokerEnvironment _environment;
    private readonly DataDirectory _directory;
    private readonly RecoveryFiles _files;
    private readonly ClusterImage _image;
    private readonly string? _copyProblem;
    private readonly RecoveryRequest? _pending;
    private readonly RecoveryRequest _request;

    private ClusterRecovery(
        BrokerOptions options, BrokerEnvironment environment, DataDirectory directory, ImmutableArray<BrokerId> named)
    {
        (_options, _environment, _directory) = (options, environment, directory);
        _files = new RecoveryFiles(environment.Files, directory.Root);
        (SurvivorInventory own, _copyProblem) = SurvivingMetadata.Read(options, directory, environment);
        _image = MetadataChoice.Of([own]).Metadata.Image;
        _pending = _files.TryRead(RecoveryFiles.Pending) is { } bytes ? RecoveryCodec.DecodeRequest(bytes) : null;
        _request = _pending?.Cluster == directory.Cluster
            ? _pending
            : new RecoveryRequest(ClusterLineage.Successor(directory.Cluster, named), named);
        Validate(named);
    }

    /// <summary>This survivor's metadata.</summary>
    internal ClusterImage Image => _image;

    internal DataDirectory Directory => _directory;

    /// <summary>The broker has started with this request, so its replicas must not change any more.</summary>
    internal bool HasBegun =>
        _pending?.Cluster == _request.Cluster && _files.Exists(RecoveryFiles.InventoryOf(_options.Id));

    private IEnumerable<BrokerId> KnownBrokers =>
        _image.Brokers.Keys.Union(_options.MetadataVoters.Select(voter => voter.Id)).Union([_options.Id]).Order();

    /// <summary>Reads the data directory and changes nothing.</summary>
    /// <exception cref="ArgumentException">The survivors lack this broker or include an unknown one.</exception>
    /// <exception cref="DataDirectoryException">The broker is running, or has nothing to recover from.</exception>
    /// <exception cref="RefusedByClusterException">An earlier recovery fenced this data directory.</exception>
    public static ClusterRecovery Open(
        BrokerOptions options, BrokerEnvironment environment, IEnumerable<BrokerId> survivors)
    {
        ImmutableArray<BrokerId> named = [.. survivors.Distinct().Order()];
        if (!named.Contains(options.Id))
        {
            throw new ArgumentException(
                $"This is the configuration of broker {options.Id}, which is not among the survivors. Run the command "
                + "on each survivor with its own configuration.");
        }

        string root = Path.GetFullPath(options.DataDirectory);
        if (!environment.Files.FileExists(Path.Combine(root, "meta.json")))
            throw NeverJoined(root);

        (environment.Files.TryLock(Path.Combine(root, "lock")) ?? throw new DataDirectoryException(
            $"Data directory {root} is in use: broker {options.Id} is running. Stop every survivor first.")).Dispose();
        var directory = DataDirectory.Open(environment.Files, root, options.Id, environment.Random);
        try
        {
            return new ClusterRecovery(options, environment, directory, named);
        }
        catch (Exception failure)
        {
            directory.Dispose();
            if (failure is NewerVersionException)
                throw new RefusedByClusterException(failure.Message, failure);
            throw;
        }
    }

    /// <summary>Describes the recovery as far as this survivor can predict it.</summary>
    public RecoveryPreview Preview()
    {
        HashSet<PartitionId> local = [.. _directory.Partitions()];
        TopicConfigDefaults defaults = new LiveOptions(_options).At(_image).Topics.Configs;
        return new RecoveryPreview(
            _request.Cluster,
            _image.Index,
            [.. KnownBrokers.Except(_request.Survivors)],
            [.. _image.Topics.Values.SelectMany(topic => topic.Partitions.Select((partition, i) => new PartitionPreview(
                topic.Name,
                i,
                partition.Replicas,
                [.. _request.Survivors.Where(survivor => survivor == _options.Id
                    ? local.Contains(new PartitionId(topic.Id, i))
                    : partition.Replicas.Contains(survivor))],
                InternalTopics.IsInternal(topic.Name) ? 1 : defaults.SettingsOf(topic).MinInSyncReplicas)))],
            [.. local.Where(id => _image.FindPartition(id) is null).Order()])
        {
            CopyProblem = _copyProblem,
        };
    }

    /// <summary>Accepts the data loss: the broker recovers at its next start. Repeating it changes nothing.</summary>
    /// <exception cref="RefusedByClusterException">Other brokers still run with their data.</exception>
    public Task AcceptAsync(CancellationToken cancellation) => AcceptAsync(() => Task.CompletedTask, cancellation);

    /// <param name="prepare">May add replicas, unless the recovery <see cref="HasBegun"/>.</param>
    internal async Task AcceptAsync(Func<Task> prepare, CancellationToken cancellation)
    {
        // The survivors of this same recovery may already be waiting for this one.
        var others = (await RunningBrokers.FindAsync(_image, _options, _environment, cancellation))
            .Where(peer => peer.Cluster != _request.Cluster)
            .ToLookup(peer => peer.Cluster.Supersedes(_image.ClusterId), peer => peer.Broker);
        if (others[true].ToArray() is [_, ..] recovered)
        {
            throw new RefusedByClusterException(
                "Nothing was changed, because these brokers belong to another recovery of this cluster: "
                + $"{string.Join(", ", recovered)}. If they wait for this broker, use their --survivors list. "
                + "Otherwise keep this data directory, which may have records that they lack, and see "
                + "`broker runbook recoveries-differ`.");
        }

        bool isRepeated = _pending?.Cluster == _request.Cluster;
        if (others[false].Except(isRepeated ? _request.Survivors : []).ToArray() is [_, ..] running)
        {
            throw new RefusedByClusterException(
                "Nothing was changed, because these brokers are still running with their data: "
                + $"{string.Join(", ", running)}. If a majority is really lost, stop them and name them in "
                + "--survivors. Otherwise start this broker again.");
        }

        await prepare();
        if (isRepeated)
            return;
        _files.DeleteAll();
        _files.Write(RecoveryFiles.Pending, RecoveryCodec.Encode(_request));
    }

    public void Dispose() => _directory.Dispose();

    private void Validate(ImmutableArray<BrokerId> named)
    {
        if (_directory.Cluster.IsEmpty)
            throw NeverJoined(_directory.Root);
        if (_image.ClusterId.IsEmpty && named.Length == 1)
            throw new DataDirectoryException(_copyProblem is null ? NoMetadata : $"{_copyProblem}. {NoMetadata}");

        var fence = new ClusterFence(_environment.Files, _directory, _ => { });
        if (fence.FencedBy is { } successor && successor != _request.Cluster)
            throw fence.Refusal(successor);

        if (!named.SequenceEqual(_request.Survivors))
        {
            throw new DataDirectoryException(
                $"A recovery with the survivors {string.Join(',', _request.Survivors)} is partly applied. Start this "
                + "broker to complete it, then stop it and run this command again.");
        }

        if (!_image.ClusterId.IsEmpty && named.Except(KnownBrokers).ToArray() is [var unknown, ..])
        {
            throw new ArgumentException(
                $"Broker {unknown} is unknown here; the known brokers are {string.Join(", ", KnownBrokers)}. If it "
                + "joined while this broker was down, add it to metadata.voters for the recovery.");
        }
    }

    private static DataDirectoryException NeverJoined(string root) => new(
        $"Data directory {root} holds no cluster data. Check data.dir; a broker with a new disk is not a survivor.");
}
