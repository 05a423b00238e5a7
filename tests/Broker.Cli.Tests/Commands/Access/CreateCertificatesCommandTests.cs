using Broker.Server.Security.Tls;
using Xunit;

namespace Broker.Cli.Tests.Commands.Access;

public sealed class CreateCertificatesCommandTests(CliFixture cli) : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("tls-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Only_a_new_directory_gets_a_new_ca()
    {
        Assert.Contains("new CA", (await cli.RunAsync("tls", "create", _folder, "--broker=a")).Success());
        CliResult renewed = await cli.RunAsync("tls", "create", _folder, "--renew", "--broker=a");
        Assert.DoesNotContain("new CA", renewed.Success());

        CliResult elsewhere = await cli.RunAsync("tls", "create", $"{_folder}/typo", "--renew", "--broker=a");
        Array.ForEach(Directory.GetFiles(_folder, "ca.*"), File.Delete);
        CliResult removed = await cli.RunAsync("tls", "create", _folder, "--broker=2=b");

        Assert.Equal((2, 2), (elsewhere.Code, removed.Code));
        Assert.All([elsewhere, removed], result => Assert.Contains("has no CA", result.Error));
        Assert.Equal([$"{_folder}/broker-1.pem"], Directory.GetFileSystemEntries(_folder));
    }

    [Fact]
    public async Task Create_ca_starts_a_missing_ca_and_keeps_an_existing_one()
    {
        string[] renew = ["tls", "create", $"{_folder}/new", "--renew", "--broker=a"];
        CliResult refused = await cli.RunAsync(renew);
        Assert.Equal(2, refused.Code);
        Assert.Contains("--create-ca", refused.Error);

        Assert.Contains("new CA", (await cli.RunAsync([.. renew, "--create-ca"])).Success());
        string authority = File.ReadAllText($"{_folder}/new/ca.crt");
        (await cli.RunAsync([.. renew, "--create-ca"])).Success();
        Assert.Equal(authority, File.ReadAllText($"{_folder}/new/ca.crt"));

        Array.ForEach(Directory.GetFiles($"{_folder}/new", "ca.*"), File.Delete);
        CliResult beside = await cli.RunAsync("tls", "create", $"{_folder}/new", "--broker=2=b", "--create-ca");
        Assert.Contains("new CA", beside.Success());
    }

    [Fact]
    public void A_ca_that_cannot_be_written_leaves_no_half_behind()
    {
        DirectoryInfo obstacle = Directory.CreateDirectory($"{_folder}/ca.crt");
        Assert.Throws<UnauthorizedAccessException>(() => new CertificateAuthority(_folder, TimeProvider.System));
        obstacle.Delete();

        Assert.Empty(Directory.GetFileSystemEntries(_folder));
    }
}
