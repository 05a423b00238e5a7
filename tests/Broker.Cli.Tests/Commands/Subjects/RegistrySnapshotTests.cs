using System.Net;
using System.Web;
using Broker.Cli.Commands.Subjects;
using Broker.Client.SchemaRegistry;
using Broker.Workflows.Migration.Schemas;
using Xunit;

namespace Broker.Cli.Tests.Commands.Subjects;

public sealed class RegistrySnapshotTests
{
    private const string First = "[{'subject':'a','version':1,'id':1,'aliases':['old-a']}]";
    private const string Second = "[{'subject':'b','version':1,'id':2,'aliases':['old-b']}]";

    [Theory]
    [InlineData("*", "", "old-a old-b")]
    [InlineData("b", "", "old-b")]
    [InlineData("old-*", "old-b", "old-a")]
    public async Task Each_alias_in_the_scope_is_reported(string included, string excluded, string aliases)
    {
        List<string> warnings = await WarningsAsync(
            new([included], [excluded], false), offset => offset switch { "0" => First, "1" => Second, _ => "[]" });

        Assert.Equal(aliases.Split(' '), warnings.Select(each => each.Split(':')[0]));
    }

    [Theory]
    [InlineData(First, "old-a: it is an alias of a")]
    [InlineData(null, "aliases and the ids of unread subjects are unknown")]
    public async Task A_source_that_ignores_paging_or_refuses_the_list_is_still_read(string? page, string warning) =>
        Assert.Contains(warning, Assert.Single(await WarningsAsync(ImportScope.All, _ => page)));

    private static async Task<List<string>> WarningsAsync(ImportScope scope, Func<string?, string?> pageAt)
    {
        using Source handler = new(pageAt);
        using SchemaRegistryClient client =
            new(new SchemaRegistryOptions { Urls = [new("http://registry.test")], Handler = handler });
        RegistrySnapshot source =
            await RegistrySnapshot.ReadAsync(client, null, scope, TestContext.Current.CancellationToken);
        return new ImportPlan(source, new(new Dictionary<SubjectVersion, StoredVersion>())).Warnings;
    }

    private sealed class Source(Func<string?, string?> pageAt) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken token)
        {
            var query = HttpUtility.ParseQueryString(request.RequestUri!.Query);
            string? body = request.RequestUri.AbsolutePath.Split('/')[1..] switch
            {
                ["schemas"] when query["aliases"] == "true" => pageAt(query["offset"]),
                ["subjects"] => "['a','b']",
                ["subjects", _, "versions"] => "[]",
                ["config", ..] => "{}",
                _ => null,
            };
            return Task.FromResult(new HttpResponseMessage(body is null ? HttpStatusCode.Forbidden : HttpStatusCode.OK)
            {
                Content = new StringContent(body?.Replace('\'', '"') ?? ""),
            });
        }
    }
}
