using Broker.Browser.Tests;
using Broker.Client;
using Microsoft.Playwright;
using Xunit;

[assembly: AssemblyFixture(typeof(ConsoleFixture))]
[assembly: CollectionBehavior(CollectionBehavior.CollectionPerAssembly)]

namespace Broker.Browser.Tests;

/// <summary>One browser and one development cluster for all tests, which run one at a time.</summary>
public sealed class ConsoleFixture : IAsyncLifetime
{
    private readonly DevProcess _dev = new();
    private IPlaywright? _playwright;

    public IBrowser Browser { get; private set; } = null!;

    /// <summary>Every test's constructor reads this, and is skipped here if there is no browser.</summary>
    public string Address
    {
        get
        {
            Requires.Programs("chromium");
            return field;
        }
        private set;
    } = "";

    public ClientOptions ClientOptions => ClientOptions.For($"127.0.0.1:{_dev.Port}");

    public string AmqpAddress => _dev.AmqpAddress;

    public async ValueTask InitializeAsync()
    {
        if (Requires.Find("chromium") is not { } chromium)
            return;

        _playwright = await Playwright.CreateAsync();
        Browser = await OfflineChromium.LaunchAsync(_playwright, chromium);
        Assertions.SetDefaultExpectTimeout(30_000);
        Address = await _dev.Address;
    }

    public async ValueTask DisposeAsync()
    {
        using DevProcess dev = _dev;
        if (Browser is not null)
            await Browser.CloseAsync();
        _playwright?.Dispose();
    }
}
