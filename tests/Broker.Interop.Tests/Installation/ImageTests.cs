using Broker.Interop.Tests.Clients;
using Xunit;

namespace Broker.Interop.Tests.Installation;

/// <summary>Runs the container image with runc. The checks are in run-image.sh.</summary>
[Trait("Tier", "Full")]
public sealed class ImageTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("image-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public Task It_has_its_licences_and_what_the_chart_and_the_Dockerfile_need() => CheckAsync("contents");

    [Fact]
    public Task The_development_cluster_serves_published_ports_and_keeps_its_volume() => CheckAsync("development");

    [Fact]
    public Task The_Testcontainers_script_serves_ports_that_are_mapped_after_the_start() => CheckAsync("mapped_ports");

    [Fact]
    public Task The_default_command_serves_TLS_and_clients_use_the_CA_bundle() => CheckAsync("tls");

    [Fact]
    public Task It_runs_under_a_user_id_that_the_platform_assigns() => CheckAsync("assigned_user");

    private async Task CheckAsync(string check)
    {
        Requires.Namespaces();
        Requires.Installed("need_container_runtime");
        await ChildProcess.RunAsync(
            Path.Combine(Tree.Suite, "Installation", "run-image.sh"),
            [await Distribution.Image.Value, _folder, check], "", TimeSpan.FromMinutes(9));
    }
}
