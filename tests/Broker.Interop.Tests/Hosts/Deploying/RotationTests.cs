using Broker.Interop.Tests.Manual;
using Xunit;

namespace Broker.Interop.Tests.Hosts.Deploying;

/// <summary>Changes the credentials of a deployed cluster, with the guide's own text for the CA.</summary>
[Trait("Tier", "Full")]
public sealed class RotationTests
{
    private const string Section = "Change the CA";

    private const string CompanyAuthority = """
        mkdir prod/new-ca
        printf 'basicConstraints=critical,CA:TRUE\nkeyUsage=critical,keyCertSign\n' >extensions
        openssl req -x509 -newkey rsa:2048 -nodes -keyout root.key -out root.crt -subj /CN=Root -days 3650 2>/dev/null
        openssl req -newkey rsa:2048 -nodes -keyout prod/new-ca/ca.key -subj /CN=Issuing 2>/dev/null |
            openssl x509 -req -CA root.crt -CAkey root.key -days 1800 -extfile extensions -out prod/new-ca/ca.crt
        cat root.crt >>prod/new-ca/ca.crt
        """;

    private static readonly string[] Hosts = ["broker-1", "broker-2", "broker-3"];

    [Fact]
    [Runs(DeploymentTests.Guide, Section, Section + "#2", Section + "#3")]
    public async Task Applications_lose_nothing_while_their_passwords_and_the_CA_change_and_the_brokers_restart()
    {
        if (OnboardedServices.IsServiceProcess)
        {
            await OnboardedServices.ServeAsync();
            return;
        }

        await using Site site = await DeployAsync();
        await site.RunAsync(
            """
            for app in shop legacy; do broker app add $app --profile prod; done
            broker topic create shop.orders --partitions 3 --profile ./shop.properties
            broker topic create legacy.events --partitions 3 --profile ./legacy.properties
            cp shop.properties first.properties
            cp prod/ca.crt first.crt
            """);
        using var services = OnboardedServices.Start(
            site, $"{typeof(RotationTests)}.{TestContext.Current.TestMethod!.MethodName}");
        await services.ProgressAsync();

        await site.RunAsync("for app in shop legacy; do broker app rotate $app --profile prod; done");
        await site.ExpectAsync(0, "broker app describe legacy --profile prod", "These connections still use it");
        await services.RestartStockClientAsync();
        await site.RunAsync(
            """
            for app in shop legacy; do
                until [[ $(broker app describe $app --profile prod) == *'No open connection'* ]]; do sleep 1; done
                broker app rotate $app --finish --profile prod
            done
            """);

        // The SDK also survives an operator who finishes before its connections have the new password.
        await site.RunAsync("broker app rotate shop --profile prod; broker app rotate shop --finish --profile prod");
        await site.ExpectAsync(1, "broker topic list --profile ./first.properties", "cannot log in");
        await services.ProgressAsync();

        string[] steps = CodeBlock.Under(DeploymentTests.Guide, Section);
        await site.RunAsync(CompanyAuthority);
        Assert.DoesNotContain("warning", await site.RunAsync($"{steps[0]}\nbroker app add legacy --profile prod"));
        await services.RestartStockClientAsync();
        Assert.DoesNotContain("warning", await site.RunAsync(steps[1]));
        await services.ProgressAsync();
        Assert.DoesNotContain("warning", await site.RunAsync(steps[2]));

        string restart = CodeBlock.Under(DeploymentTests.Guide, "Restart or upgrade")[0];
        Assert.Contains("Restarted 3 brokers.", await site.RunAsync(restart));
        await services.ProgressAsync();
        await services.VerifyAsync();

        await site.RunAsync("ssh broker-1 cat /etc/broker/ca.crt | cmp - prod/ca.crt");
        await site.ExpectAsync(1, "grep -F \"$(sed -n 2p first.crt)\" prod/ca.crt shop.properties");
        foreach (int port in (int[])[9092, 9192, 8080])
        {
            string connect = $"openssl s_client -connect broker-2:{port} -CAfile root.crt </dev/null";
            Assert.Contains("Verification: OK", await site.RunAsync($"{connect} || true"));
        }
    }

    internal static async Task<Site> DeployAsync()
    {
        Site site = await Site.CreateAsync(Hosts);
        try
        {
            await site.RunAsync(CodeBlock.Under(DeploymentTests.Guide, "Linux hosts")[0]);
            await site.RunAsync("broker cluster health --watch --profile prod");
            return site;
        }
        catch
        {
            await site.DisposeAsync();
            throw;
        }
    }
}
