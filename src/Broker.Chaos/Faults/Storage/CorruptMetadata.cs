using Broker.Chaos.Clusters;
using Broker.Chaos.Disks;

namespace Broker.Chaos.Faults.Storage;

/// <summary>Takes the files and the kinds of corruption in turn, so that a long run tries every pair.</summary>
internal sealed class CorruptMetadata : QuorumCorruption
{
    private int _round;

    public override string Name => "corrupt-metadata";

    public override string Description =>
        "a metadata file is emptied, truncated, flipped or deleted; its broker restarts with a lagging minority";

    protected override bool Kills(Random dice) => dice.Next(2) == 0;

    protected override string? Corrupt(Node node, Random dice)
    {
        string directory = Path.Combine(node.Data, "metadata");
        string[] files = !Directory.Exists(directory) ? [] :
        [
            .. Directory.GetFiles(directory, "*", SearchOption.AllDirectories)
                .Where(file => new FileInfo(file).Length > 0)
                .Order(StringComparer.Ordinal),
        ];
        if (files.Length == 0)
        {
            return null;
        }

        (int pass, int at) = Math.DivRem(_round++, files.Length);
        switch ((pass + at) % 4)
        {
            case 0:
                File.WriteAllBytes(files[at], []);
                return $"emptied {files[at]}";
            case 1:
                return ReplicaFiles.CutOff(files[at], dice);
            case 2:
                return $"flipped a bit in {FlippedBit.In(files[at], dice)}";
            default:
                File.Delete(files[at]);
                return $"deleted {files[at]}";
        }
    }
}
