namespace Broker.Interop.Tests.Platforms;

/// <summary>qemu-user with Debian's arm64 libraries. It keeps the stronger memory ordering of an x64 host.</summary>
internal sealed class Qemu : Emulator
{
    public const string Runtime = "linux-arm64";

    // With W^X, which writes code through a second mapping, the runtime itself crashes under qemu 7.2: a program that
    // only allocates and collects garbage is enough.
    public override string[] Launcher =>
    [
        "env", "--default-signal=INT", "DOTNET_EnableWriteXorExecute=0", "DOTNET_TC_CallCountThreshold=1000",
        "qemu-aarch64", "-L", Path.Combine(Tree.Root, ".build", "arm64"),
    ];
}
