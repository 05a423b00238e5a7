using System.Text.Json.Nodes;
using Broker.Interop.Tests.Clients;
using Xunit;

namespace Broker.Interop.Tests.Installation;

/// <summary>Runs the parts of packaging that compile nothing, in a repository of version 7.0.0.</summary>
public sealed class ReleaseScriptTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("release-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("https://user:se@cret@github.com/OWNER/NAME.git/", "https://github.com/OWNER/NAME")]
    [InlineData("git@github.com:1/NAME.git", "https://github.com/1/NAME")]
    [InlineData("ssh://git@gitlab.com:22/GROUP/TEAM/NAME.git", "https://gitlab.com/GROUP/TEAM/NAME")]
    [InlineData("https://secret@git.example:8443/OWNER/NAME", "https://git.example:8443/OWNER/NAME")]
    [InlineData("https://git.example/NAME?token=secret", "")]
    [InlineData("https://first.last:12/34@git.example/NAME", "")]
    [InlineData("https://localhost/NAME", "")]
    [InlineData("git@alias:OWNER/NAME", "")]
    [InlineData("me@laptop.example:/home/me/NAME", "")]
    [InlineData("/srv/github.com/OWNER/NAME", "")]
    [InlineData("file:///srv/NAME", "")]
    [InlineData("../NAME", "")]
    public async Task The_address_has_no_credentials_or_local_path(string remote, string address) => Assert.Equal(
        address, await RunAsync($"git remote add origin '{remote}'; . scripts/lib/repository.sh; repository_address"));

    [Theory]
    [InlineData("git tag -a -m v v7.0.0", "v7.0.0", "accepted")]
    [InlineData("git tag v7.0.1", "v7.0.1", "must be v7.0.0")]
    [InlineData("git tag v7.0.0; git commit --allow-empty -m later", "v7.0.0", "not a tag of this commit")]
    [InlineData("git tag v7.0.0; touch new", "v7.0.0", "working tree differs")]
    [InlineData("sed -i s/7/6/ CHANGELOG.md; git commit -am old; git tag v7.0.0", "v7.0.0", "has no section")]
    public async Task A_release_needs_its_tag_and_its_notes(string setup, string tag, string result) =>
        Assert.Contains(result, await RunAsync($"{setup}; ! scripts/release --check {tag} 2>&1 || echo accepted"));

    [Fact]
    public async Task The_bill_of_materials_lists_what_the_notices_list()
    {
        string bill = await RunAsync("""
            printf '%s\n' Introduction '' 'A.B 1.0' '  Copyright "x"' '  Licence: MIT' '' 'C 2.0-beta' '  See text 1' \
                '' src/copied '  See text 1' '' '======== Text 1 ========' '' 'Version 2.0' >notices
            scripts/lib/package/sbom.sh notices
            """);

        JsonArray components = JsonNode.Parse(bill)!["components"]!.AsArray();
        Assert.Equal(
            ["pkg:nuget/A.B@1.0 MIT", "pkg:nuget/C@2.0-beta ", "pkg:generic/copied "],
            components.Select(each => $"{each!["purl"]} {each["licenses"]![0]!["expression"]}"));
    }

    private async Task<string> RunAsync(string script)
    {
        const string Prelude = """
            cd "$1"; cp --parents scripts/release scripts/lib/*.sh scripts/lib/package/*.sh "$2"; cd "$2"
            export ROOT=$2 GIT_CONFIG_{GLOBAL,SYSTEM}=/dev/null GIT_{AUTHOR,COMMITTER}_{NAME,EMAIL}=test
            unset $(git rev-parse --local-env-vars)
            echo '<Version>7.0.0</Version>' >Directory.Build.props
            printf '## 7.0.0\nNotes\n' >CHANGELOG.md
            git init -q; git add .; git commit -qm first
            """;
        Requires.Programs("git");
        string[] arguments = ["-ec", $"{Prelude}\n{script}", "bash", Tree.Root, _folder];
        return (await ChildProcess.RunAsync("bash", arguments)).Trim();
    }
}
