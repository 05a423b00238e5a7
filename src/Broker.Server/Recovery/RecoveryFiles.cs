using System.Buffers.Binary;
using Broker.Model;
using Broker.Storage;

namespace Broker.Server.Recovery;

/// <summary>The checksummed files in <c>recovery/</c> of a data directory. Changes are atomic and durable.</summary>
internal sealed class RecoveryFiles(IFileSystem files, string root, string folder = "recovery")
{
    /// <summary>The folder of the next two files, which must outlast a cancelled recovery.</summary>
    public const string SiteFolder = "site";

    /// <summary>The cluster whose backup the logs follow. They lack their state, and no broker may open them.</summary>
    public const string Standby = "standby";

    /// <summary>The site record by which another cluster has replaced this directory's.</summary>
    public const string Retired = "retired";

    /// <summary>The <see cref="RecoveryOrder"/> that froze the broker. <see cref="Pending"/> overrides it.</summary>
    public const string Frozen = "frozen";

    /// <summary>The confirmed <see cref="RecoveryRequest"/>, until the recovery is complete.</summary>
    public const string Pending = "pending";

    /// <summary>The confirming <see cref="RecoveryOrder"/>, until its download from the backup is complete.</summary>
    public const string Download = "download";

    /// <summary>The <see cref="RecoveryRequest"/> of the last complete recovery.</summary>
    public const string Completed = "completed";

    /// <summary>The lost metadata voters that have not been added again.</summary>
    public const string LostVoters = "lost-voters";

    /// <summary>The id of a cluster that was recovered without this data directory.</summary>
    public const string Fenced = "fenced";

    /// <summary>The restore from a backup that is writing this data directory, until it is complete.</summary>
    public const string Restoring = "restoring";

    /// <summary>The partition that a recovery is taking from the backup, and the path of its surviving log.</summary>
    public const string Downloading = "downloading";

    // Format version and CRC-32C.
    private const int HeaderSize = 8;

    private readonly string _directory = Path.Combine(root, folder);

    // Outside recovery/, which operators delete to cancel a recovery.
    private readonly string _required = Path.Combine(root, "recovery-required");

    /// <summary>A replica has forgotten its votes, so the broker must not run in its old cluster again.</summary>
    public bool IsRequired => files.FileExists(_required);

    public static string InventoryOf(BrokerId survivor) => $"inventory-{survivor}";

    public string PathOf(string name) => Path.Combine(_directory, name);

    public bool Exists(string name) => files.FileExists(PathOf(name));

    /// <summary>Returns null if the file is missing or corrupt.</summary>
    public byte[]? TryRead(string name)
    {
        if (!Exists(name))
            return null;

        using IFile file = files.Open(PathOf(name), FileMode.Open);
        byte[] bytes = new byte[file.Length];
        bool isIntact = file.Read(bytes, 0) > HeaderSize && FormatVersion.IsWhole(
            BinaryPrimitives.ReadInt32LittleEndian(bytes),
            BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(sizeof(int))),
            bytes.AsSpan(HeaderSize),
            PathOf(name));
        return isIntact ? bytes[HeaderSize..] : null;
    }

    /// <exception cref="DataDirectoryException">The file is missing or corrupt.</exception>
    public byte[] Read(string name) => TryRead(name) ?? throw new DataDirectoryException(
        $"{PathOf(name)} is missing or corrupt. Delete {_directory} and run 'broker recover' again.");

    public void Write(string name, byte[] content)
    {
        byte[] header = new byte[HeaderSize];
        BinaryPrimitives.WriteInt32LittleEndian(header, FormatVersion.First);
        BinaryPrimitives.WriteUInt32LittleEndian(header.AsSpan(sizeof(int)), Crc32C.Compute(content));
        files.CreateDirectory(_directory);
        files.FlushDirectory(root);
        DurableFile.Replace(files, PathOf(name), header, content);
    }

    public void Delete(string name)
    {
        if (!files.DirectoryExists(_directory))
            return;
        files.DeleteFile(PathOf(name));
        files.FlushDirectory(_directory);
    }

    public void SetRequired(bool isRequired)
    {
        if (isRequired)
            files.Open(_required, FileMode.OpenOrCreate).Dispose();
        else if (IsRequired)
            files.DeleteFile(_required);
        else
            return;
        files.FlushDirectory(root);
    }

    public void DeleteAll()
    {
        if (files.DirectoryExists(_directory))
            files.DeleteDirectory(_directory);
        files.FlushDirectory(root);
    }
}
