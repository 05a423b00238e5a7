using Broker.Client.EntityFrameworkCore.Tests;
using Broker.Testing;
using Xunit;

[assembly: AssemblyFixture(typeof(Servers))]

namespace Broker.Client.EntityFrameworkCore.Tests;

/// <summary>One broker and one PostgreSQL server for all tests, which use their own topics and databases.</summary>
public sealed class Servers : IAsyncLifetime
{
    private readonly Postgres? _postgres = Postgres.Find();

    public TestCluster Cluster { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Cluster = await TestCluster.StartAsync(new TestClusterOptions { Brokers = 1 });
        if (_postgres is not null)
            await _postgres.StartAsync();
    }

    public string PostgresDatabase(string name)
    {
        Requires.That(_postgres is not null, "initdb on the PATH, or apt for scripts/test to download PostgreSQL");
        return _postgres.ConnectionString(name);
    }

    public async ValueTask DisposeAsync()
    {
        if (_postgres is not null)
            await _postgres.DisposeAsync();
        await Cluster.DisposeAsync();
    }
}
