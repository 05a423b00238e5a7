using System.CommandLine;
using Broker.Chaos.Disks;

namespace Broker.Chaos.Harness.Drills;

/// <summary>A subcommand of <c>scripts/chaos power-cut</c>.</summary>
internal abstract class PowerCutDrill : DrillCommand
{
    private readonly Option<string> _fileSystem = new("--fs")
    {
        Description = "The file system",
        DefaultValueFactory = _ => DiskFormat.Ext4,
    };

    protected PowerCutDrill(string name, string description)
        : base(name, description)
    {
        _fileSystem.AcceptOnlyFromAmong(DiskFormat.Ext4, "xfs");
        Options.Add(_fileSystem);
    }

    public static Command CreateParent() => new("power-cut", "Cut the power of loop-mounted disks")
    {
        new PowerProofDrill(), new PowerClusterDrill(isRelaxed: false), new PowerClusterDrill(isRelaxed: true),
        new PowerMetadataDrill(),
    };

    protected DiskFormat FormatOf(ParseResult parsed, int mebibytes) =>
        new(parsed.GetRequiredValue(_fileSystem), mebibytes);
}
