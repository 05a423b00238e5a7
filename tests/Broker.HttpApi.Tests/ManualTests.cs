using System.Text.RegularExpressions;

namespace Broker.HttpApi.Tests;

/// <summary>Runs the shell examples of docs/develop/http-api.md. "# " starts a line of expected output.</summary>
[Trait("Tier", "Default")]
public sealed class ManualTests
{
    private const string DevAddress = "http://127.0.0.1:9292/api/v1";
    private const string SecureAddress = "https://broker1:8080/api/v1";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_curl_examples_print_what_the_page_shows(bool isSecure)
    {
        Requires.Programs("bash", "curl", "jq");
        await using ApiCluster cluster = isSecure ? new SecureApiCluster() : new ApiCluster();
        await cluster.InitializeAsync();
        string page = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "http-api.md"), Token);
        string script = string.Concat(Regex.Matches(page, "(?s)```sh\n(.*?)```").Select(block => block.Groups[1].Value)
            .Where(block => block.Contains(SecureAddress) == isSecure));
        string address = isSecure ? SecureAddress : DevAddress;
        Assert.Equal([address], Regex.Matches(script, @"https?://\S+").Select(url => url.Value));
        script = script.Replace(address, $"{cluster.Api.Http.BaseAddress}".TrimEnd('/'))
            .Replace("ca.crt", cluster.Cluster.Security?.Authority.CertificateFile);

        await CurlExamples.CheckAsync(script, cluster.Cluster.Security?.Admin.Password, Token);
    }
}
