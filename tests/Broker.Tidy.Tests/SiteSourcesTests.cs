using SiteSources;
using Xunit;

namespace Broker.Tidy.Tests;

public sealed class SiteSourcesTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("site").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("https://github.com/OWNER/NAME", "https://github.com/OWNER/NAME/blob/c")]
    [InlineData("https://gitlab.com/GROUP/TEAM/NAME", "https://gitlab.com/GROUP/TEAM/NAME/-/blob/c")]
    [InlineData("https://git.example/OWNER/NAME", null)]
    [InlineData("", null)]
    public void Only_known_hosts_show_files(string repository, string? address) =>
        Assert.Equal(address, RepositoryAddress.OfFiles(repository, "c"));

    [Theory]
    [InlineData(null, "../dot-ci/run.md")]
    [InlineData("https://git.example/c", "https://git.example/c/.ci/run")]
    public void A_linked_file_is_in_the_repository_or_on_the_site(string? address, string link)
    {
        const string Unchanged = "`[code](../.ci/run)` [broken](gone.cs) [web](https://web.example) [here](#top)";
        Write("README.md", "[manual](docs/README.md#top)");
        Write("docs/README.md", $"[`run`](../.ci/run) {Unchanged}");
        Write(".ci/run", "exit 0");

        new SitePages(_folder, $"{_folder}/out", address).Write();

        Assert.Equal("[manual](docs/index.md#top)", File.ReadAllText($"{_folder}/out/index.md"));
        Assert.Equal($"[`run`]({link}) {Unchanged}", File.ReadAllText($"{_folder}/out/docs/index.md"));
        Assert.Equal(address is null, File.Exists($"{_folder}/out/dot-ci/run.md"));
    }

    [Fact]
    public void Every_page_keeps_its_path_on_the_site()
    {
        new SitePages(Repository.Root, _folder, address: null).Write();

        Report.None(
            Repository.FilesBelow("docs", "*.md")
                .Where(page => !File.Exists(Path.Combine(_folder, page.Replace("README", "index")))),
            "a page that the site lacks");
    }

    private void Write(string path, string text)
    {
        FileInfo file = new(Path.Combine(_folder, path));
        file.Directory!.Create();
        File.WriteAllText(file.FullName, text);
    }
}
