using System.Text;
using System.Text.RegularExpressions;
using Broker.Storage;

namespace Broker.Tiering.Stores.External;

/// <summary>The file systems that a Linux host is configured to mount, in <c>/etc/fstab</c> or by a unit.</summary>
internal static partial class MountTable
{
    /// <summary>The innermost configured mount point at or above a path, other than the root; null if none.</summary>
    /// <param name="root">The prefix of the host's paths; empty except in tests.</param>
    public static string? MountPointOf(string path, string root = "")
    {
        string[] listed = [.. ReadFstab($"{root}/etc/fstab")];
        return AncestorsOf(path).FirstOrDefault(each =>
            listed.Contains(each) || MountsDevice($"{root}/etc/systemd/system/{UnitOf(each)}"));
    }

    /// <summary>The configured mount point above a path, unless it or one below it is mounted; else null.</summary>
    /// <param name="root">The prefix of the host's paths; empty except in tests.</param>
    public static string? FindUnmounted(string path, string root = "") => MountPointOf(path, root) is { } share
        && !AncestorsOf(path).TakeWhile(each => each.Length >= share.Length).Any(IsMounted)
            ? share
            : null;

    /// <summary>A sandbox binds a writable directory onto itself, so only another device shows a real mount.</summary>
    public static bool IsMounted(string mountPoint) => HostPlatform.UsesPortableIo || (Directory.Exists(mountPoint)
        && Libc.Describe($"{mountPoint}/.").Device != Libc.Describe($"{mountPoint}/..").Device);

    /// <summary>The mount units that could hold a path, outermost first.</summary>
    public static IEnumerable<string> UnitsOf(string path) => AncestorsOf(path).Reverse().Select(UnitOf);

    private static IEnumerable<string> AncestorsOf(string path)
    {
        for (string each = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
            Path.GetDirectoryName(each) is { } parent;
            each = parent)
        {
            yield return each;
        }
    }

    /// <summary>As <c>systemd-escape --path --suffix=mount</c>.</summary>
    private static string UnitOf(string mountPoint) => string.Concat(
        Encoding.UTF8.GetBytes(mountPoint[1..]).Select((code, index) => (char)code switch
        {
            '/' => "-",
            '.' when index > 0 => ".",
            var plain when char.IsAsciiLetterOrDigit(plain) || plain is '_' or ':' => $"{plain}",
            _ => $@"\x{code:x2}",
        })) + ".mount";

    private static IEnumerable<string> ReadFstab(string path) =>
        from line in ReadLines(path)
        let fields = line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries)
        where fields is [[not '#', ..], _, _, ..] && !fields.Skip(3).Take(1).Any(IsBind)
        select Octal().Replace(fields[1], code => $"{(char)Convert.ToInt32(code.Value[1..], 8)}").TrimEnd('/');

    private static bool MountsDevice(string unit) => ReadLines(unit) is [_, ..] lines
        && !lines.Any(line => line.Split('=', 2, StringSplitOptions.TrimEntries) is ["Options", var o] && IsBind(o));

    // A bind mount may have its parent's device, so it cannot be distinguished from a missing one.
    private static bool IsBind(string options) => options.Split(',').Any(option => option is "bind" or "rbind");

    private static string[] ReadLines(string path)
    {
        try
        {
            return File.Exists(path) ? File.ReadAllLines(path) : [];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    [GeneratedRegex(@"\\[0-7]{3}")]
    private static partial Regex Octal();
}
