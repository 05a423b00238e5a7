using System.Globalization;
using System.Text;
using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// Detects whether the unflushed writes of earlier processes have survived. They have if no flush failed, and either
/// the boot id and the mounts are unchanged or the last process shut down cleanly. Otherwise relaxed groups may have
/// lost the tail of their logs, which is recorded durably in the vote journal before the mark is rewritten. A missing
/// or unreadable mark counts as a power loss. One thread at a time, except for <see cref="Suspect"/>.
/// </summary>
/// <remarks>
/// ROOT/power holds the format, state, boot id and checksum in one line of fixed length, so that it can be overwritten
/// on a full disk. A torn line is unreadable, and so counts as a power loss.
/// </remarks>
internal sealed class PowerMark
{
    private const int Length = 128;
    private const string Running = "running";
    private const string Stopped = "stopped";
    private const string Suspected = "suspected";

    private readonly IFileSystem _files;
    private readonly string _path;
    private readonly string _boot;

    private PowerMark(IFileSystem files, string root, string boot)
    {
        _files = files;
        _path = Path.Combine(root, "power");
        _boot = boot;
    }

    /// <summary>Whether all writes of earlier processes have survived.</summary>
    public bool IsKept { get; private set; }

    /// <summary>Extends a boot id, so that a volume that was mounted again looks like a reboot.</summary>
    /// <param name="mounts">The <see cref="MountIdentity"/> of each volume of the data directory.</param>
    public static string WithMounts(string boot, IReadOnlyList<string?> mounts)
    {
        uint hash = Crc32C.Compute(Encoding.UTF8.GetBytes(string.Join(' ', mounts.Order(StringComparer.Ordinal))));
        return boot.Length == 0 || mounts.Contains(null)
            ? ""
            : string.Create(CultureInfo.InvariantCulture, $"{boot}/{hash:x8}");
    }

    /// <summary>Checks the previous mark and records the current boot id. Both results are durable on return.</summary>
    /// <param name="boot">The kernel's boot id. Empty if unknown, which never matches an earlier one.</param>
    public static PowerMark Begin(IFileSystem files, string root, string boot, VoteJournal journal)
    {
        var mark = new PowerMark(files, root, boot);
        string found = mark.Read();

        // Releases before 1.2.0 did not record the mounts.
        if (found == Running + boot.Split('/')[0])
            found = Running + boot;
        mark.IsKept = found == Stopped || (found == Running + mark._boot && mark._boot.Length > 0);
        if (!mark.IsKept)
        {
            journal.RecordPowerLoss();
            journal.Flush();
        }

        try
        {
            // Write even if the content is unchanged: the copy in the page cache may not have reached the disk.
            mark.Write(Running, mark._boot);
        }
        catch (StorageFullException) when (found.Length == 0)
        {
            // Without a mark, the next start assumes a power loss, which is safe.
        }

        return mark;
    }

    /// <summary>Records a clean shutdown. Call when everything is flushed and nothing more will be written.</summary>
    public void Stop()
    {
        try
        {
            Write(Stopped, "");
        }
        catch (StorageFullException)
        {
            // The mark never fitted on the disk. The next start assumes a power loss, which is safe.
        }
    }

    /// <summary>
    /// Any thread. Records that a flush failed, so the page cache may no longer match what was written. The mark is not
    /// flushed: it only has to last as long as the page cache. If this write fails too, nothing more can be done.
    /// </summary>
    public void Suspect()
    {
        try
        {
            using IFile file = _files.Open(_path, FileMode.OpenOrCreate);
            file.Write(Encode(Suspected, ""), 0);
        }
        catch (StorageException)
        {
            // Best effort: the disk is already failing.
        }
    }

    private string Read()
    {
        if (!_files.FileExists(_path))
            return "";

        using IFile file = _files.Open(_path, FileMode.Open);
        byte[] bytes = new byte[Length];
        string[] parts = Encoding.ASCII.GetString(bytes, 0, file.Read(bytes, 0)).TrimEnd().Split(' ');
        return parts.Length == 4 && Encode(parts[1], parts[2]).AsSpan().SequenceEqual(bytes) ? parts[1] + parts[2] : "";
    }

    private void Write(string state, string boot)
    {
        using (IFile file = _files.Open(_path, FileMode.OpenOrCreate))
        {
            file.Write(Encode(state, boot), 0);
            file.FlushWithMetadata();
        }

        _files.FlushDirectory(Path.GetDirectoryName(_path)!);
    }

    private static byte[] Encode(string state, string boot)
    {
        string values = $"1 {state} {boot}";
        string sum = Crc32C.Compute(Encoding.ASCII.GetBytes(values)).ToString("x8", CultureInfo.InvariantCulture);
        return Encoding.ASCII.GetBytes($"{values} {sum}".PadRight(Length - 1) + "\n");
    }
}
