using System.IO.Compression;
using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;
using Xunit;

namespace Broker.Interop.Tests.Installation;

/// <summary>Installs the output of scripts/package outside the checkout and uses it.</summary>
[Trait("Tier", "Full")]
public sealed class PackageTests : IDisposable
{
    private static readonly TimeSpan BuildLimit = TimeSpan.FromMinutes(20);

    private static readonly Lazy<Task<string>> Dist = new(async () =>
    {
        if (Environment.GetEnvironmentVariable("BROKER_DIST") is { Length: > 0 } built)
            return built;
        string output = Path.Combine(Tree.Root, ".build", "dist");
        await ChildProcess.RunAsync(Path.Combine(Tree.Scripts, "package"), ["--output", output], "", BuildLimit);
        return output;
    });

    private readonly string _folder = Directory.CreateTempSubdirectory("install-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task The_native_executable_runs_a_cluster_without_other_files()
    {
        File.Copy(Path.Combine(await Dist.Value, "broker"), Path.Combine(_folder, "broker"));
        await MoveMessageAsync();
        await RunChaosWithoutRootAsync();
    }

    [Fact]
    public async Task The_tool_runs_a_cluster()
    {
        await InstallToolAsync(await Dist.Value);
        await MoveMessageAsync();
        await RunChaosWithoutRootAsync();
    }

    [Fact]
    public async Task A_clone_builds_a_tool_that_runs_after_the_clone_is_deleted()
    {
        await RunAsync("git", "clone", "--quiet", "--depth=1", new Uri(Tree.Root).AbsoluteUri, "clone");
        await RunAsync("clone/scripts/package", "--only", "nuget");
        await InstallToolAsync(Path.Combine(_folder, "clone", "dist"));
        Directory.Delete(Path.Combine(_folder, "clone"), recursive: true);
        await MoveMessageAsync();
    }

    [Fact]
    public async Task The_readme_sample_runs_on_the_client_and_testing_packages()
    {
        string readme = File.ReadAllText(Path.Combine(Tree.Root, "src", "README.md"));
        string project = Directory.CreateDirectory(Path.Combine(_folder, "app")).FullName;
        File.WriteAllText(Path.Combine(project, "Program.cs"), readme.Split("```csharp")[1].Split("```")[0]);
        File.WriteAllText(Path.Combine(project, "app.csproj"), """
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net10.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="Broker.Client" Version="*" />
                <PackageReference Include="Broker.Testing" Version="*" />
              </ItemGroup>
            </Project>
            """);

        // Dependencies come from the NuGet cache. A private cache keeps this build's packages out of it.
        string cache = (await RunAsync("dotnet", "nuget", "locals", "global-packages", "-l")).Split(':', 2)[1].Trim();
        File.WriteAllText(Path.Combine(_folder, "nuget.config"), $"""
            <configuration>
              <packageSources>
                <clear /><add key="dist" value="{await Dist.Value}" /><add key="cache" value="{cache}" />
              </packageSources>
              <packageSourceMapping>
                <packageSource key="dist"><package pattern="Broker.*" /></packageSource>
                <packageSource key="cache"><package pattern="*" /></packageSource>
              </packageSourceMapping>
            </configuration>
            """);
        await RunAsync("dotnet", "build", "app", "--packages", "packages", "-o", "out", "--disable-build-servers");
        Assert.Equal("en: Hello\n", await ChildProcess.RunAsync(Path.Combine(_folder, "out", "app"), []));
    }

    [Fact]
    public async Task Every_project_has_a_package_with_readme_licence_docs_and_symbols()
    {
        string dist = await Dist.Value;
        string version = GetType().Assembly.GetName().Version!.ToString(3);
        IEnumerable<string?> projects = Directory.GetDirectories(Path.Combine(Tree.Root, "src"))
            .Select(Path.GetFileName).Except(["Broker.Generators"]);
        Assert.All(projects, project =>
        {
            string assembly = project == "Broker.Cli" ? "broker" : project!;
            using ZipArchive package = ZipFile.OpenRead(Path.Combine(dist, $"{project}.{version}.nupkg"));
            using ZipArchive symbols = ZipFile.OpenRead(Path.Combine(dist, $"{project}.{version}.snupkg"));
            string[] expected = ["README.md", "LICENSE", $"{assembly}.dll", $"{assembly}.xml"];
            Assert.Empty(expected.Except(package.Entries.Select(entry => entry.Name)));
            Assert.Contains(symbols.Entries, entry => entry.Name == $"{assembly}.pdb");
        });
    }

    private Task<string> InstallToolAsync(string dist) =>
        RunAsync("dotnet", "tool", "install", "Broker.Cli", "--tool-path", _folder, "--source", dist);

    private Task<string> RunAsync(params string[] command) =>
        ChildProcess.RunAsync("env", ["-C", _folder, .. command], "", BuildLimit);

    private async Task RunChaosWithoutRootAsync()
    {
        await RunAsync("chmod", "-R", "a+rwX", ".");
        string[] user = Environment.IsPrivilegedProcess
            ? ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"]
            : [];

        string output = await RunAsync([.. user, "env", $"HOME={_folder}", "./broker", "chaos", "run"]);

        Assert.Matches(@"(?s)kill +2 .*pause +2 .*isolate +2 .*restart +2 .*No anomaly", output);
        Assert.True(File.Exists(output.Split("report: ")[1].Trim()), output);
    }

    private async Task MoveMessageAsync()
    {
        string broker = Path.Combine(_folder, "broker");
        await using ProcessCluster cluster = await ProcessCluster.StartAsync(executable: broker);
        string[] target = ["greetings", "-b", cluster.Bootstrap];
        await RunAsync([broker, "topic", "create", .. target]);
        await ChildProcess.RunAsync(broker, ["produce", .. target], "hello\n");
        Assert.Equal("hello\n", await RunAsync([broker, "consume", .. target, "--from", "beginning", "--until-end"]));
    }
}
