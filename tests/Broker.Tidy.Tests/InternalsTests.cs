using System.Xml.Linq;
using Xunit;

namespace Broker.Tidy.Tests;

/// <summary>Which product assemblies may use the internals of another. Decision 0061 has the alternatives.</summary>
public sealed class InternalsTests
{
    private static readonly (string Owner, string User, string Reason)[] Grants =
    [
        ("Broker.Server", "Broker.Amqp", "implements the internal extension contract"),
        ("Broker.Server", "Broker.SchemaRegistry", "implements the internal extension contract"),
        ("Broker.Server", "Broker.Tiering", "implements the internal extension contract, and restores stored state"),
        ("Broker.Server", "Broker.HttpApi", "uses the internal extension host"),
        ("Broker.Server", "Broker.Testing", "finds due work, and skips timeouts"),
        ("Broker.SchemaRegistry", "Broker.Testing", "applies the faults of clients to its requests"),
        ("Broker.Client", "Broker.Testing", "waits for consumers and handlers before it skips time"),
        ("Broker.Client", "Broker.Client.Hosting", "controls consumers; its 1.0.0 package needs the grant"),
        ("Broker.Client", "Broker.Client.SchemaRegistry", "shares TLS and OAuth; its 1.0.0 package needs the grant"),
        ("Broker.Client.Analyzers", "Broker.Client.CodeFixes", "one component, which the compiler needs in two parts"),
        ("Broker.Metadata", "Broker.HttpApi", "filters names with the patterns of policies, which never backtrack"),
        ("Broker.Metadata", "Broker.MetadataQuorum", "writes the first entry, which the simulator must share"),
        ("Broker.Metadata", "Broker.Server", "applies the rules of protection, which no other program needs"),
        ("Broker.Metadata", "Broker.Tiering", "derives a restored image from the static settings of the old one"),
        ("Broker.Metadata", "broker", "plans with the broker's rules of data loss if a cluster has no dry run"),
        ("Broker.Protocol", "Broker.Server", "shares size limits, and the admin operations that only the CLI calls"),
        ("Broker.Protocol", "broker", "shares size limits, and the admin operations that only the CLI calls"),
        ("Broker.Protocol", "Broker.Tiering", "rewrites restored batches as a copied topic does"),
        ("Broker.Protocol", "Broker.HttpApi", "returns its buffers to the pool by the same rule"),
        ("Broker.Storage", "Broker.MetadataQuorum", "replaces its files atomically in the same way"),
        ("Broker.Storage", "Broker.Replication", "reaches the broker's shared tick"),
        ("Broker.Storage", "Broker.Server", "fills a read from the store of a transient queue, and provides the tick"),
        ("Broker.Storage", "Broker.Tiering", "reads a retired site's logs without changing them"),
        ("Broker.HttpApi", "broker", "adds the routes for setup files within the API's limits, and prints runbooks"),
        ("Broker.Amqp", "broker", "stores the messages of a migration as the listener does"),
        ("Broker.Chaos", "broker", "the chaos commands are its only interface"),
        ("Broker.Tiering", "broker", "the commands are the only interface for inspecting and restoring backups"),
    ];

    [Fact]
    public void Product_assemblies_share_internals_only_as_listed()
    {
        var projects = Repository.Projects.Where(project => project.Path.StartsWith("src/", StringComparison.Ordinal))
            .Select(project => (project.Name, Xml: XDocument.Parse(Repository.Read(project.Path))))
            .ToDictionary(each => each.Xml.Descendants("AssemblyName").FirstOrDefault()?.Value ?? each.Name);
        (string Owner, string User)[] found =
        [
            .. from project in projects.Values
               from grant in project.Xml.Descendants("InternalsVisibleTo")
               from user in grant.Attribute("Include")!.Value.Split(';', StringSplitOptions.TrimEntries)
               where projects.ContainsKey(user)
               select (project.Name, user),
        ];

        Report.None(
            found.Except(Grants.Select(each => (each.Owner, each.User))).Select(each => $"{each}"),
            "move the code to its user, or give it a small public API");
        Report.None(
            Grants.Where(each => !found.Contains((each.Owner, each.User))).Select(each => $"{each}"),
            "a listed grant is missing");
    }

    [Fact]
    public void The_server_libraries_gain_no_public_types()
    {
        string[] libraries =
        [
            "Broker.Server", "Broker.Storage", "Broker.Raft", "Broker.Replication", "Broker.Metadata",
            "Broker.MetadataQuorum", "Broker.Tiering", "Broker.Amqp", "Broker.HttpApi", "Broker.SchemaRegistry",
        ];
        int types = Repository.Sources.Where(file => libraries.Contains(file.Project))
            .SelectMany(file => file.TopLevelTypes.Where(type => type.Modifiers.Any(each => each.Text == "public"))
                .Select(type => (file.Folder, SourceFile.NameOf(type)))).Distinct().Count();
        Assert.True(types <= 462, $"There are {types}. Make the new ones internal, and add a grant if needed.");
    }

    [Fact]
    public void No_source_file_grants_access() => Report.None(
        from file in Repository.Sources.Where(file => file.IsInSource)
        from name in new[] { "InternalsVisibleTo", "InternalsVisibleToAttribute" }
        where file.Identifiers.Contains(name)
        select $"{file.Path}: {name}",
        "grants are in project files");
}
