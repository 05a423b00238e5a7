using Broker.Chaos.Clusters;
using Broker.Chaos.Harness.Soak.Resources;
using Xunit;

namespace Broker.Chaos.Tests.Soak.Resources;

/// <summary>On a folder that has the files of each cgroup version.</summary>
public sealed class MemoryCgroupsTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("cgroups-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData("4:memory:/job\n0::/", "memory/job", false)]
    [InlineData("4:memory:/docker/1", "memory", false)]
    [InlineData("0::/user.slice/session.scope", "user.slice", true)]
    [InlineData("0::/", "", true)]
    public void A_broker_gets_a_limit_and_its_kills_are_counted(string membership, string parent, bool isUnified)
    {
        parent = Directory.CreateDirectory(Path.Join(_root, parent)).FullName;
        File.WriteAllText($"{parent}/{(isUnified ? "cgroup.subtree_control" : "memory.limit_in_bytes")}", "memory\n");
        MemoryCgroups cgroups = Find(membership);

        string folder = cgroups.Create(3, 1000)[^1];
        File.WriteAllText(
            $"{folder}/{(isUnified ? "memory.events" : "memory.oom_control")}", "oom_kill_disable 1\noom_kill 2\n");

        Assert.Equal(parent, Path.GetDirectoryName(folder));
        Assert.Equal("1000", File.ReadAllText($"{folder}/{(isUnified ? "memory.max" : "memory.limit_in_bytes")}"));
        Assert.Equal([3, 3], cgroups.ReadKills());
    }

    [Theory]
    [InlineData("4:memory:/job")]
    [InlineData("0::/job")]
    [InlineData("")]
    public void A_missing_controller_is_reported_with_its_remedy(string membership) => Assert.Contains(
        "omit --cgroup", Assert.Throws<ClusterException>(() => Find(membership)).Message, StringComparison.Ordinal);

    private MemoryCgroups Find(string membership)
    {
        File.WriteAllText($"{_root}/self", membership);
        return MemoryCgroups.Find($"{_root}/self", _root);
    }
}
