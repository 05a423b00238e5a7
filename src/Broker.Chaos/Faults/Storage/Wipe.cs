using System.Globalization;
using Broker.Chaos.Clusters;

namespace Broker.Chaos.Faults.Storage;

internal sealed class Wipe : Loss
{
    public override string Name => "wipe";

    public override string Description => "one broker loses its data directory while it is down";

    protected override string Lose(Node node, Random dice)
    {
        FileInfo[] lost = new DirectoryInfo(node.Data).GetFiles("*", SearchOption.AllDirectories);
        Directory.Delete(node.Data, recursive: true);
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{lost.Length} files with {lost.Sum(file => file.Length)} bytes were deleted");
    }
}
