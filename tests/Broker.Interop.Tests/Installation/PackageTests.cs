using System.IO.Compression;
using System.Text.RegularExpressions;
using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;
using Xunit;
using static Broker.Interop.Tests.Installation.Distribution;

namespace Broker.Interop.Tests.Installation;

/// <summary>Installs the output of scripts/package outside the checkout and uses it.</summary>
[Trait("Tier", "Full")]
public sealed class PackageTests : IDisposable
{
    private const string Notices = "THIRD-PARTY-NOTICES.txt";

    private static readonly string Version = PackageVersion;

    private readonly string _folder = Directory.CreateTempSubdirectory("install-").FullName;

    public void Dispose()
    {
        // Keep a failed chaos run's report and broker logs.
        if (TestContext.Current.TestState?.Result != TestResult.Failed)
            Directory.Delete(_folder, recursive: true);
    }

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

        await WriteNuGetConfigAsync();
        await RunAsync("dotnet", "build", "app", "--packages", "packages", "-o", "out", "--disable-build-servers");
        Assert.Equal("en: Hello\n", await ChildProcess.RunAsync(Path.Combine(_folder, "out", "app"), []));
    }

    [Fact]
    public async Task The_manuals_MassTransit_test_passes_on_the_packages_with_precompiled_code()
    {
        string page = File.ReadAllText(Path.Combine(Tree.Root, "docs", "develop", "sdk-frameworks.md"));
        string project = Directory.CreateDirectory(Path.Combine(_folder, "app")).FullName;
        File.WriteAllText(Path.Combine(project, "Program.cs"), $$"""
            using Broker.Testing;
            using MassTransit;
            using Shop;
            using Xunit;
            CancellationToken token = default;
            {{page.Split("```csharp")[1].Split("```")[0]}}
            Console.WriteLine(typeof(Broker.Server.BrokerNode).Assembly.Location);
            namespace Shop { public sealed record OrderPlaced(int Number); }
            """);
        File.WriteAllText(Path.Combine(project, "app.csproj"), """
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net10.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="Broker.Testing" Version="*" />
                <PackageReference Include="MassTransit.RabbitMQ" Version="8.*" />
                <PackageReference Include="xunit.v3.assert" Version="*" />
              </ItemGroup>
            </Project>
            """);

        await WriteNuGetConfigAsync();
        await RunAsync("dotnet", "build", "app", "--packages", "packages", "-o", "out", "--disable-build-servers");
        Assert.Matches(@"/runtimes/linux-\w+/lib/net10.0/Broker.Server.dll", await RunAsync("out/app"));
    }

    [Fact]
    public async Task An_aspire_app_host_pays_each_order_once_while_a_broker_is_killed()
    {
        // Puts the sample's dependencies into the NuGet cache.
        await RunAsync("dotnet", "restore", $"{Tree.Root}/docs/samples/Orders.AppHost", "--disable-build-servers");
        await WriteNuGetConfigAsync();
        await CopySampleAsync("Orders");
        await CopySampleAsync("Orders.AppHost");
        await RunAsync("cp", $"{Tree.Root}/Directory.Packages.props", ".");
        File.WriteAllText(Path.Combine(_folder, "Directory.Build.props"), """
            <Project>
              <PropertyGroup>
                <TargetFramework>net10.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>enable</Nullable>
                <ManagePackageVersionsCentrally>true</ManagePackageVersionsCentrally>
              </PropertyGroup>
            </Project>
            """);

        (string launch, int port) =
            ($"{_folder}/Orders.AppHost/Properties/launchSettings.json", DevCommandTests.FirstFreePort());
        File.WriteAllText(launch, Regex.Replace(File.ReadAllText(launch), @":\d{5}", _ => $":{port++}"));

        // Naming another container runtime keeps the orchestrator from probing Docker.
        string output = await RunAsync(
            $"NUGET_PACKAGES={_folder}/packages", "ASPIRE_CONTAINER_RUNTIME=podman", "DOTNET_CLI_TELEMETRY_OPTOUT=1",
            "timeout", "10m", "dotnet", "run", "--project", "Orders.AppHost", "--disable-build-servers",
            "--", "--kill-broker", "true", "--orders", "1000");

        TestContext.Current.TestOutputHelper!.WriteLine(output);
        Assert.Matches("(?s)events-1 is killed.* of 1000 orders are paid.*The audit passed", output);
    }

    [Fact]
    public async Task Every_project_has_a_package_with_readme_licence_docs_and_symbols()
    {
        string dist = await Dist.Value;
        IEnumerable<string?> projects = Directory.GetDirectories(Path.Combine(Tree.Root, "src"))
            .Select(Path.GetFileName)
            .Except(["Broker.Generators", "Broker.Client.Analyzers", "Broker.Client.CodeFixes", "Broker.Templates"]);
        Assert.All(projects, project =>
        {
            string assembly = project == "Broker.Cli" ? "broker" : project!;
            using ZipArchive package = ZipFile.OpenRead(Path.Combine(dist, $"{project}.{Version}.nupkg"));
            using ZipArchive symbols = ZipFile.OpenRead(Path.Combine(dist, $"{project}.{Version}.snupkg"));
            string[] expected = ["README.md", "LICENSE", $"{assembly}.dll", $"{assembly}.xml"];
            Assert.Empty(expected.Except(package.Entries.Select(entry => entry.Name)));
            Assert.Contains(symbols.Entries, entry => entry.Name == $"{assembly}.pdb");
        });
    }

    [Fact]
    public async Task The_checksums_cover_every_file()
    {
        string dist = await Dist.Value;
        string report = await RunAsync("env", "-C", dist, "LC_ALL=C", "sha256sum", "--check", "SHA256SUMS");
        Assert.All(
            Directory.GetFiles(dist).Select(Path.GetFileName).Except(["SHA256SUMS"]),
            name => Assert.Contains($"{name}: OK", report.Split('\n')));
    }

    [Fact]
    public async Task Everything_that_contains_third_party_code_has_its_notices()
    {
        string dist = await Dist.Value;
        foreach (string archive in Directory.GetFiles(dist, $"broker-{Version}-*.tar.gz"))
            Check(await RunAsync("tar", "-xzOf", archive, "--wildcards", $"*/{Notices}"), hasRuntime: true);
        Check(File.ReadAllText(Path.Combine(dist, Notices)), hasRuntime: true);
        Check(ReadNotices(Path.Combine(dist, $"broker-{Version}-win-x64.zip")), hasRuntime: true);
        Check(ReadNotices(Path.Combine(dist, $"Broker.Cli.{Version}.nupkg")), hasRuntime: false);
        Check(ReadNotices(Path.Combine(dist, $"Broker.Aspire.Hosting.{Version}.nupkg")), hasRuntime: false);

        static string ReadNotices(string path)
        {
            using ZipArchive archive = ZipFile.OpenRead(path);
            using var reader = new StreamReader(archive.Entries.Single(entry => entry.Name == Notices).Open());
            return reader.ReadToEnd();
        }

        static void Check(string text, bool hasRuntime)
        {
            Assert.Matches(@"(?s)\nAzure\.Core \d.*Permission is hereby granted", text);
            Assert.Equal(hasRuntime, text.Contains("\nMicrosoft.NETCore.App.Runtime.", StringComparison.Ordinal));
        }
    }

    [Fact]
    public async Task A_reused_executable_gives_the_same_image_whose_bill_lists_all_kinds_of_component()
    {
        Requires.Installed("need_image_files");
        string[] package = [$"{Tree.Scripts}/package", "--only", "image", "--no-symbols", "--output", "."];
        await RunAsync([.. package, "--executable", $"{await Dist.Value}/broker"]);
        string first = await RunAsync("cat", "SHA256SUMS");

        await RunAsync([.. package, "--executable", "broker"]);

        Assert.Contains(".oci.tar", first);
        Assert.Equal(first, await RunAsync("cat", "SHA256SUMS"));
        Assert.Matches(
            @"(?s)pkg:nuget/Microsoft\.NETCore\.App.*pkg:nuget/Azure\.Core@.*pkg:deb/\w+/libc6@",
            await RunAsync("cat", Directory.GetFiles(_folder, "*.oci.cdx.json").Single()));
    }

    [Fact]
    public async Task The_debian_package_starts_nothing_and_keeps_the_data_when_purged()
    {
        Requires.That(Environment.IsPrivilegedProcess, "root, to install a package in an overlay file system");
        Requires.Programs("dpkg", "unshare", "systemctl");
        string package = Directory.GetFiles(await Dist.Value, $"broker_{Version}_*.deb").Single();

        await RunAsync(Path.Combine(Tree.Suite, "Installation", "install-deb.sh"), package, _folder);
    }

    private async Task WriteNuGetConfigAsync()
    {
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
    }

    /// <summary>Copies a sample, with packages in place of its references into the checkout.</summary>
    private async Task CopySampleAsync(string name)
    {
        await RunAsync(
            "tar", "-cf", "sample.tar", "--exclude=bin", "--exclude=obj", "-C", $"{Tree.Root}/docs/samples", name);
        await RunAsync("tar", "-xf", "sample.tar");
        string project = Path.Combine(_folder, name, $"{name}.csproj");
        File.WriteAllText(project, Regex.Replace(
            Regex.Replace(File.ReadAllText(project), "<Import [^>]*>", ""),
            "<ProjectReference [^>]*/src/([^/]*)/[^>]*>",
            $"""<PackageReference Include="$1" VersionOverride="{Version}" />"""));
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
