using System.Xml.Linq;
using Xunit;

namespace Broker.Tidy.Tests;

public sealed class TemplateVersionTests
{
    [Fact]
    public void Templates_use_this_release_and_the_versions_that_it_is_tested_with()
    {
        string release = Load("Directory.Build.props").Descendants("Version").Single().Value;
        Dictionary<string, string> central = Versions("Directory.Packages.props").ToDictionary();
        const string Content = "src/Broker.Templates/content";

        Report.None(
            from file in Repository.FilesBelow(Content, "Directory.Packages.props")
            from package in Versions(file)
            let expected = central.GetValueOrDefault(package.Name, release)
            where package.Version != expected
            select $"{file}: {package.Name} must be {expected}",
            "a template names an outdated version");
        Assert.Equal(
            $"Aspire.AppHost.Sdk/{central["Aspire.Hosting"]}",
            Load(Repository.FilesBelow(Content, "*.AppHost.csproj").Single()).Attribute("Sdk")!.Value);
    }

    private static XElement Load(string file) => XElement.Parse(Repository.Read(file));

    private static IEnumerable<(string Name, string Version)> Versions(string file) => Load(file)
        .Descendants("PackageVersion")
        .Select(package => (package.Attribute("Include")!.Value, package.Attribute("Version")!.Value));
}
