using Broker.Chaos.Clusters;
using Broker.Interop.Tests.Clients;
using Xunit;

namespace Broker.Interop.Tests.Platforms;

/// <summary>Debian's wine, with a private prefix and server.</summary>
internal sealed class Wine : Emulator
{
    public const string Runtime = "win-x64";

    private const string Loader = "/usr/lib/wine/wine64";
    private const string Server = "/usr/lib/wine/wineserver64";

    public override string[] Launcher => ["env", .. Variables, Loader];

    private string[] Variables => [$"WINEPREFIX={Folder}/wine", $"TMPDIR={Folder}", "WINEDEBUG=-all", "DISPLAY="];

    public override string PathOf(string path) => "Z:" + path.Replace('/', '\\');

    public override async ValueTask DisposeAsync()
    {
        await ChildProcess.RunAsync("env", [.. Variables, "sh", "-c", """ "$0" --kill; "$0" --wait """, Server]);
        await base.DisposeAsync();
    }

    // Wine's services keep the output of whatever starts them, so that must not be a command whose output is read.
    // If this process is killed, the server ends them two minutes after the last program.
    protected override async Task BootAsync()
    {
        const string Script = """mkdir "$WINEPREFIX" && "$0" -p120 && "$1" wineboot --init""";
        const string NoAddOns = "WINEDLLOVERRIDES=mscoree,mshtml,winemenubuilder.exe=";
        string log = Path.Combine(Folder, "wineboot.log");
        using var boot = new LaunchedProcess(["env", .. Variables, NoAddOns, "sh", "-c", Script, Server, Loader], log);
        Assert.True(await boot.Exited.WaitAsync(Limit) == 0, LaunchedProcess.Tail(log));
    }
}
