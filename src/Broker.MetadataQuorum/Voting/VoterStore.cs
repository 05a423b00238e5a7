using System.Buffers.Binary;
using System.Net;
using Broker.Storage;
using DotNext.IO;
using DotNext.Net.Cluster.Consensus.Raft.Membership;

namespace Broker.MetadataQuorum;

/// <summary>
/// The file that holds the voter set and the log index of its configuration. DotNext's own store hides a failed flush,
/// so this one writes through Storage. Saves run one at a time, and the version never decreases.
/// </summary>
internal sealed class VoterStore(IFileSystem files, string path) : IClusterConfigurationStorage<EndPoint>
{
    private readonly SemaphoreSlim _gate = new(1, 1);
    private volatile VoterSet? _set;
    private volatile VoterList? _roll;

    public event Func<IClusterConfiguration<EndPoint>, CancellationToken, ValueTask>? ConfigurationChanged;

    /// <summary>Called after each save with the previous and the new voter set. Must not block.</summary>
    public Action<VoterList, VoterList>? Saved { get; init; }

    /// <summary>The active voter set. Call <see cref="Load"/> first.</summary>
    public VoterList Roll => _roll ?? throw new InvalidOperationException("The voter set is not loaded.");

    public VoterSet Load()
    {
        if (_set is not { } set)
        {
            byte[] content = SealedFile.Read(files, path)
                ?? throw new MetadataLogDamagedException($"{path} is missing");
            _set = set = VoterSet.Decode(content.AsSpan(sizeof(long)));
            _roll = new VoterList(BinaryPrimitives.ReadInt64LittleEndian(content), set.Voters);
        }

        return set;
    }

    public void Save(VoterSet voters, long version)
    {
        byte[] content = new byte[sizeof(long) + voters.Bytes.Length];
        BinaryPrimitives.WriteInt64LittleEndian(content, version);
        voters.Bytes.Span.CopyTo(content.AsSpan(sizeof(long)));
        SealedFile.Replace(files, path, content);
        _set = voters;
        _roll = new VoterList(version, voters.Voters);
    }

    /// <summary>Saves a committed voter set that another broker reported. False if it is not newer.</summary>
    public ValueTask<bool> AdoptAsync(VoterList roll, CancellationToken token) =>
        SaveAsync(new VoterSet(roll.Voters), roll.Version, token);

    public ValueTask<IClusterConfiguration<EndPoint>> LoadConfigurationAsync(CancellationToken token) =>
        new(Load());

    ValueTask<(IDataTransferObject Configuration, long Version)> IClusterConfigurationStorage.LoadConfigurationAsync(
        CancellationToken token) => new((Load(), Roll.Version));

    public async ValueTask<bool> SaveConfigurationAsync<TConfiguration>(
        TConfiguration configuration, long configurationVersion, CancellationToken token)
        where TConfiguration : IDataTransferObject =>
        await SaveAsync(
            VoterSet.Decode(await configuration.ToByteArrayAsync(token: token)), configurationVersion, token);

    public void Dispose()
    {
    }

    private async ValueTask<bool> SaveAsync(VoterSet voters, long version, CancellationToken token)
    {
        await _gate.WaitAsync(token);
        try
        {
            Load();
            if (version <= Roll.Version)
            {
                return false;
            }

            VoterList before = Roll;
            Save(voters, version);
            if (ConfigurationChanged is { } handler)
            {
                await handler(voters, token);
            }

            Saved?.Invoke(before, Roll);
            return true;
        }
        finally
        {
            _gate.Release();
        }
    }
}
