using System.Collections.Concurrent;
using System.Net;
using System.Text;
using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;
using Xunit;

namespace Broker.Interop.Tests;

/// <summary>
/// The executable, which is native in the full tier, gets role credentials from a loopback mock. The mock is also its
/// proxy, so that no request can leave the machine.
/// </summary>
public sealed class CloudIdentityTests : IDisposable
{
    private const string RoleResponse = """
        <AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/">
        <AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>MOCKROLE</AccessKeyId>
        <SecretAccessKey>dummy</SecretAccessKey><SessionToken>dummy</SessionToken>
        <Expiration>2099-01-01T00:00:00Z</Expiration></Credentials></AssumeRoleWithWebIdentityResult>
        </AssumeRoleWithWebIdentityResponse>
        """;

    private const string IdentityResponse = """
        {"access_token": "dummy", "expires_on": "4070908800", "resource": "storage", "token_type": "Bearer"}
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("identity-").FullName;
    private readonly int[] _ports = FreePorts.Take(2);
    private readonly HttpListener _mock = new();
    private readonly ConcurrentQueue<string> _requests = [];

    private string Mock => $"http://127.0.0.1:{_ports[0]}";

    public void Dispose()
    {
        _mock.Close();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task S3_requests_are_signed_with_the_role_of_a_web_identity()
    {
        await File.WriteAllTextAsync($"{_folder}/token", "pod-token", TestContext.Current.CancellationToken);

        string error = await CheckAsync(
            ["remote.storage.url=s3://bucket", $"remote.storage.endpoint={Mock}", "remote.storage.s3.region=us-east-1"],
            $"AWS_ENDPOINT_URL_STS={Mock}", "AWS_REGION=us-east-1", $"AWS_WEB_IDENTITY_TOKEN_FILE={_folder}/token",
            "AWS_ROLE_ARN=arn:aws:iam::000000000000:role/dummy");

        Assert.Contains("HTTP 403", error);
        Assert.Contains(_requests, request => request.Contains("WebIdentityToken=pod-token"));
        Assert.Contains(_requests, request => request.Contains("Credential=MOCKROLE/"));
    }

    [Fact]
    public async Task Azure_gets_the_token_of_a_managed_identity()
    {
        // The SDK sends a token only over TLS, so the test ends at a closed port.
        string error = await CheckAsync(
            ["remote.storage.url=azure://container", $"remote.storage.endpoint=https://127.0.0.1:{_ports[1]}/dummy"],
            $"IDENTITY_ENDPOINT={Mock}/identity", "IDENTITY_HEADER=dummy", "AZURE_CLIENT_ID=chosen-identity");

        Assert.Contains("Connection refused", error);
        Assert.Contains(_requests, request => request.Contains("storage.azure") && request.Contains("chosen-identity"));
    }

    private async Task<string> CheckAsync(string[] settings, params string[] variables)
    {
        _mock.Prefixes.Add($"{Mock}/");
        _mock.Start();
        _ = ServeAsync();
        string[] broker =
        [
            "broker.id=1", $"data.dir={_folder}/data", "listeners.client.bind=127.0.0.1:0", "peer.bind=127.0.0.1:0",
            "metadata.voters=2@127.0.0.1:1",
        ];
        string[] arguments =
        [
            "-i", $"HOME={_folder}", $"DOTNET_ROOT={Environment.GetEnvironmentVariable("DOTNET_ROOT")}",
            "AWS_EC2_METADATA_DISABLED=true", $"ALL_PROXY={Mock}", "NO_PROXY=127.0.0.1", .. variables,
            Tree.Executable, "config", "check", "--remote-storage",
            .. broker.Concat(settings).Select(setting => $"--set={setting}"),
        ];
        return (await Assert.ThrowsAsync<StockClientException>(() => ChildProcess.RunAsync("env", arguments))).Message;
    }

    // Ends with an exception when the listener is closed.
    private async Task ServeAsync()
    {
        while (true)
        {
            HttpListenerContext call = await _mock.GetContextAsync();
            using var body = new StreamReader(call.Request.InputStream);
            _requests.Enqueue(
                $"{call.Request.RawUrl} {call.Request.Headers["Authorization"]} {await body.ReadToEndAsync()}");
            (call.Response.StatusCode, string response) = call.Request.Url!.AbsolutePath switch
            {
                "/" => (200, RoleResponse),
                "/identity" => (200, IdentityResponse),
                _ => (403, ""),
            };
            call.Response.Close(Encoding.UTF8.GetBytes(response), willBlock: true);
        }
    }
}
