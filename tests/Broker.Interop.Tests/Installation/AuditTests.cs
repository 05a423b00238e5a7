using System.IO.Compression;
using System.Net;
using System.Text;
using Broker.Interop.Tests.Clients;
using Xunit;

namespace Broker.Interop.Tests.Installation;

/// <summary>Restores a project with this repository's settings, and with audit data from a feed on loopback.</summary>
[Trait("Tier", "Full")]
public sealed class AuditTests : IDisposable
{
    private const string Strict = "-p:FailOnAdvisories=true";

    private readonly string _folder = Directory.CreateTempSubdirectory("audit-").FullName;
    private readonly string _url = $"http://127.0.0.1:{DevCommandTests.FirstFreePort()}/";

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("audited", "-v:m", "warning NU1904", 0)]
    [InlineData("audited", Strict, "error NU1904", 1)]
    [InlineData("plain", Strict, "warning NU1905", 0)]
    [InlineData("broken", "-v:m", "warning NU1900", 0)]
    [InlineData("broken", Strict, "error NU1900", 1)]
    public async Task Only_a_strict_restore_fails(string feed, string option, string message, int code)
    {
        using var server = new HttpListener { Prefixes = { _url } };
        server.Start();
        WriteProject(feed);

        Task<string> restore = ChildProcess.RunAsync(
            "env",
            [
                "-C", _folder, "no_proxy=127.0.0.1", $"NUGET_HTTP_CACHE_PATH={_folder}/cache", "sh", "-c",
                $"dotnet restore --packages packages --disable-build-servers {option}; echo exit $?",
            ]);
        while (await Task.WhenAny(restore, server.GetContextAsync()) is Task<HttpListenerContext> request)
        {
            HttpListenerContext http = await request;
            http.Response.Close(Encoding.UTF8.GetBytes(Document(http.Request.RawUrl)), willBlock: true);
        }

        Assert.Matches($"(?s){message}.*exit {code}", await restore);
    }

    private string Document(string? path) => path switch
    {
        "/plain/index.json" => """{"version": "3.0.0", "resources": []}""",
        "/audited/index.json" =>
            $$"""{"version": "3.0.0", "resources": [{"@id": "{{_url}}pages", "@type": "VulnerabilityInfo/6.7.0"}]}""",
        "/pages" => $$"""[{"@name": "base", "@id": "{{_url}}base", "@updated": "2026-01-01T00:00:00Z"}]""",
        "/base" => $$"""{"sample": [{"url": "{{_url}}advisory", "severity": 3, "versions": "(, 2.0.0)"}]}""",
        _ => "not JSON",
    };

    private void WriteProject(string feed)
    {
        File.Copy($"{Tree.Root}/Directory.Build.props", $"{_folder}/Directory.Build.props");
        File.WriteAllText($"{_folder}/app.csproj", """
            <Project Sdk="Microsoft.NET.Sdk">
              <ItemGroup><PackageReference Include="Sample" Version="1.0.0" /></ItemGroup>
            </Project>
            """);
        File.WriteAllText($"{_folder}/nuget.config", $"""
            <configuration>
              <packageSources><clear /><add key="here" value="." /></packageSources>
              <auditSources>
                <clear /><add key="audit" value="{_url}{feed}/index.json" allowInsecureConnections="true" />
              </auditSources>
            </configuration>
            """);
        using ZipArchive package = ZipFile.Open($"{_folder}/Sample.1.0.0.nupkg", ZipArchiveMode.Create);
        using var manifest = new StreamWriter(package.CreateEntry("Sample.nuspec").Open());
        manifest.Write("<package><metadata><id>Sample</id><version>1.0.0</version></metadata></package>");
    }
}
