using System.Globalization;
using Broker.Chaos.Clusters;

namespace Broker.Chaos.Harness.Soak.Resources;

/// <summary>A cgroup for each broker, which limits all of its memory as a container does. Dispose it last.</summary>
internal sealed class MemoryCgroups(string parent, bool isUnified) : IDisposable
{
    private const string Remedy = "run as root with a writable /sys/fs/cgroup, or omit --cgroup";

    private readonly Dictionary<int, string> _folders = [];

    /// <summary>Finds where this process can create cgroups. It changes none that exists.</summary>
    /// <exception cref="ClusterException">There is no such place.</exception>
    public static MemoryCgroups Find(string membership = "/proc/self/cgroup", string root = "/sys/fs/cgroup")
    {
        // A line has the hierarchy's number, its controllers (none in version 2) and this process's cgroup.
        string[][] lines =
            File.Exists(membership) ? [.. File.ReadLines(membership).Select(at => at.Split(':', 3))] : [];
        if (Array.Find(lines, line => line[1].Split(',').Contains("memory")) is { } legacy)
        {
            // A container may have its own cgroup mounted as the root.
            string mount = Path.Join(root, "memory");
            if (Array.Find([mount + legacy[2], mount], at => File.Exists($"{at}/memory.limit_in_bytes")) is { } own)
                return new(own, isUnified: false);
        }
        else if (Array.Find(lines, line => line[1].Length == 0) is { } unified)
        {
            // Only the root can have both processes and children with limits. Otherwise the brokers' are siblings.
            string own = root + unified[2];
            if (Array.Find([own, Path.GetDirectoryName(own)!], LimitsChildren) is { } found)
                return new(found, isUnified: true);
        }

        throw new ClusterException($"--cgroup: this process has no memory controller below {root}; {Remedy}");

        static bool LimitsChildren(string folder) => $"{folder}/cgroup.subtree_control" is var file
            && File.Exists(file) && File.ReadAllText(file).Split(' ', '\n').Contains("memory");
    }

    /// <summary>Creates a broker's cgroup, and returns the prefix that runs a command in it.</summary>
    /// <exception cref="ClusterException">That is not permitted.</exception>
    public string[] Create(int broker, long bytes)
    {
        string folder = Path.Join(parent, $"broker-soak-{broker}-{Guid.NewGuid():N}");
        try
        {
            _folders[broker] = Directory.CreateDirectory(folder).FullName;
            File.WriteAllText(Path.Join(folder, isUnified ? "memory.max" : "memory.limit_in_bytes"), $"{bytes}");
            string swap = Path.Join(folder, isUnified ? "memory.swap.max" : "memory.memsw.limit_in_bytes");
            if (File.Exists(swap))
                File.WriteAllText(swap, $"{(isUnified ? 0 : bytes)}");
            return ["sh", "-c", "echo $$ > \"$0/cgroup.procs\" && exec \"$@\"", folder];
        }
        catch (Exception refusal) when (refusal is IOException or UnauthorizedAccessException)
        {
            throw new ClusterException($"--cgroup: cannot create {folder} ({refusal.Message}); {Remedy}", refusal);
        }
    }

    /// <summary>The brokers that the kernel has killed for exceeding the limit, each as often as it was.</summary>
    public int[] ReadKills() =>
    [
        .. from each in _folders
           from line in File.ReadLines(Path.Join(each.Value, isUnified ? "memory.events" : "memory.oom_control"))
           let words = line.Split(' ')
           where words[0] == "oom_kill"
           from broker in Enumerable.Repeat(each.Key, int.Parse(words[1], CultureInfo.InvariantCulture))
           select broker,
    ];

    public void Dispose()
    {
        foreach (string folder in _folders.Values)
        {
            try
            {
                Directory.Delete(folder);
            }
            catch (IOException busy)
            {
                Console.Error.WriteLine($"chaos: cannot remove the cgroup {folder}: {busy.Message}");
            }
        }
    }
}
