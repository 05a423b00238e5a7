using Broker.Interop.Tests.Manual;
using Xunit;

namespace Broker.Interop.Tests.Hosts.Deploying;

/// <summary>Follows the README and the deployment guide, from their own text.</summary>
[Trait("Tier", "Full")]
public sealed class DeploymentTests
{
    public const string Guide = "docs/operate/deployment.md";

    private const string Kcat = "kcat -q -F ~/.config/broker/prod.properties";

    private static readonly string[] Hosts = ["broker-1", "broker-2", "broker-3"];

    [Fact]
    [Runs("README.md", "Deploy on several hosts")]
    [Runs(Guide, "Replace a dead host", "Restart or upgrade")]
    public async Task The_README_cluster_is_secured_and_loses_nothing_in_a_replacement_and_a_rolling_restart()
    {
        await using Site site = await Site.CreateAsync([.. Hosts, "broker-3b"]);
        string readme = Assert.Single(CodeBlock.Under("README.md", "Deploy on several hosts"));
        Assert.Equal(4, readme.Split('\n').Count(line => line.Contains("broker deploy ", StringComparison.Ordinal)));

        string output = await site.RunAsync(readme);

        Assert.Matches(@"(?s)Broker 3 is ready\..*protection add.*no backup.*https://broker-3:8080/", output);
        Assert.DoesNotContain("warning", output, StringComparison.Ordinal);
        await VerifySecuredAsync(site);
        await site.ExpectAsync(1, "grep -rlF \"$(sed -n 2p prod/ca.key)\" prod/*/ $SITE/broker-*/home");

        using CheckedLoad load = await CheckedLoad.StartAsync(site);
        await site.RunAsync("ssh broker-3 systemctl kill --signal=KILL broker");
        await site.RunAsync("until [[ $(broker cluster health --profile prod) == *'broker 3 is down'* ]]; do :; done");
        await site.RunAsync(Assert.Single(CodeBlock.Under(Guide, "Replace a dead host")));
        await site.ExpectAsync(0, "broker cluster status --profile prod", "broker-3b:9092");

        string[] hosts = ["broker-1", "broker-2", "broker-3b"];
        string[] before = await Task.WhenAll(hosts.Select(site.ProcessOfAsync));
        Assert.Contains("Restarted 3 brokers.", await site.RunAsync(CodeBlock.Under(Guide, "Restart or upgrade")[0]));
        Assert.Empty(before.Append("0").Intersect(await Task.WhenAll(hosts.Select(site.ProcessOfAsync))));
        await site.ExpectServingAsync();
        await load.VerifyAsync();

        // The new host's copy counts: the record survives the loss of another one.
        await site.RunAsync("ssh broker-1 systemctl kill --signal=KILL broker");
        Assert.Equal("k:hello\n", await ReadAsync(site));
    }

    [Fact]
    [Runs(Guide, "Linux hosts", "Linux hosts#2", "Renew certificates", "Change settings", "Add a host")]
    public async Task The_guide_adds_users_features_certificates_and_a_host_to_a_running_cluster()
    {
        await using Site site = await Site.CreateAsync([.. Hosts, "broker-4"]);
        string[] first = CodeBlock.Under(Guide, "Linux hosts");
        await site.RunAsync(first[0]);
        await site.RunAsync(first[1]);
        const string AsApp = "-X sasl.username=orders -X $(grep ^sasl.password= orders.properties)";
        await site.RunAsync($"broker topic create orders.new --profile prod");
        await site.RunAsync($"echo 1 | {Kcat} {AsApp} -P -t orders.new");
        await site.ExpectAsync(1, "broker topic delete orders.new --profile prod", "protect");

        string[] processes = await Task.WhenAll(Hosts.Select(site.ProcessOfAsync));
        const string Serial =
            "openssl s_client -connect broker-2:9092 </dev/null 2>/dev/null | openssl x509 -noout -serial";
        string old = await site.RunAsync($"cp -r prod stale; {Serial}");
        Assert.DoesNotContain("restart.", await site.RunAsync(CodeBlock.Under(Guide, "Renew certificates")[0]));
        await site.RunAsync($"until [ \"$({Serial})\" != {old.Trim()} ]; do sleep 0.2; done");
        await site.ExpectAsync(2, "ssh broker-2 broker deploy install ~/stale/broker-2", "older than");

        Assert.Contains("after a restart", await site.RunAsync(CodeBlock.Under(Guide, "Change settings")[0]));
        Assert.Equal(processes, await Task.WhenAll(Hosts.Select(site.ProcessOfAsync)));
        await site.RunAsync(CodeBlock.Under(Guide, "Restart or upgrade")[0]);
        const string Subjects = "curl -s -w ' %{http_code}' --cacert prod/ca.crt https://broker-1:8081/subjects";
        await site.ExpectAsync(0, Subjects, " 401");
        await site.ExpectAsync(0, $"{Subjects} -u admin:$(cat prod/admin.password)", "[] 200");
        await site.RunAsync(
            """
            /usr/bin/python3 - <<'END'
            import pika, ssl
            tls = pika.SSLOptions(ssl.create_default_context(cafile="prod/ca.crt"), "broker-2")
            login = pika.PlainCredentials("admin", open("prod/admin.password").read().strip())
            server = pika.ConnectionParameters("broker-2", 5671, credentials=login, ssl_options=tls)
            pika.BlockingConnection(server).channel().queue_declare("jobs", durable=True)
            END
            """);

        await site.RunAsync(CodeBlock.Under(Guide, "Add a host")[0]);
        Assert.Equal("a b c a\n", await site.RunAsync(
            "broker cluster status --profile prod --format json | jq -r '[.brokers[].rack] | join(\" \")'"));
        await site.ExpectAsync(0, "broker deploy status prod", "broker-4", "Nothing is left to do.");
        Assert.Equal("1\n", await site.RunAsync($"{Kcat} {AsApp} -b broker-4:9092 -Ce -t orders.new"));

        string profile = $"sasl.password in {site.Home}/.config/broker/prod.properties";
        await site.ExpectAsync(0, "echo new-password | broker user set admin --profile prod", profile);
        await site.RunAsync("while broker user list --profile prod; do :; done");
        await site.ExpectAsync(1, "broker user list --profile prod", profile);
    }

    [Fact]
    [Runs(Guide, "By hand", "By hand#2")]
    [Runs("docs/operate/security.md", "Secure a new cluster", "The admin's profile", "Renewal")]
    public async Task The_guide_deploys_by_hand()
    {
        await using Site site = await Site.CreateAsync(Hosts);
        string[] blocks = CodeBlock.Under(Guide, "By hand");
        await site.RunAsync(blocks[0]);
        foreach ((int index, string host) in Hosts.Index())
        {
            await site.RunAsync($"scp -r dist secrets '{Tree.Root}/cluster-configs' {host}:");

            // The script copies one file, and a JIT build is a directory.
            string install = """
                install() { if [ -L "$1" ]; then cp -P "$@"; else command install "$@"; fi; }

                """;
            await site.RunAsync($"ssh {host} bash -e", install + blocks[1].Replace("ID=1", $"ID={index + 1}"));
        }

        const string Page = "docs/operate/security.md";
        await site.RunAsync($"mkdir other; cd other; {CodeBlock.Under(Page, "Secure a new cluster")[0]}");
        await site.RunAsync(
            "cd other/secrets; openssl verify -CAfile ca.crt -verify_hostname kafka1.example.com -verify_ip 10.0.0.1 "
            + "broker-1.pem");
        await File.WriteAllTextAsync(
            Path.Combine(Directory.CreateDirectory($"{site.Home}/.config/broker").FullName, "prod.properties"),
            CodeBlock.Under(Page, "The admin's profile", "properties")[0]
                .Replace("kafka1.example.com", "broker-1").Replace("/path/to", $"{site.Home}/secrets")
                .Replace("the content of admin.password", File.ReadAllText($"{site.Home}/secrets/admin.password")),
            TestContext.Current.CancellationToken);
        await site.RunAsync("broker cluster health --watch --profile prod");
        Assert.Matches("(?m)^alice ", await site.RunAsync(CodeBlock.Under(Page, "The admin's profile")[0], "secret\n"));

        await site.RunAsync(CodeBlock.Under(Page, "Renewal")[0].Replace("kafka2.example.com", "broker-2"));
        await site.RunAsync(
            """
            serial=$(openssl x509 -noout -serial -in secrets/broker-2.pem)
            until [ "$(openssl s_client -connect broker-2:9092 </dev/null | openssl x509 -noout -serial)" = $serial ]
            do sleep 0.2
            done 2>/dev/null
            """);
    }

    private static Task<string> ReadAsync(Site site) => site.RunAsync($"{Kcat} -CE -c1 -m30 -K: -t t 2>/dev/null");

    private static async Task VerifySecuredAsync(Site site)
    {
        await site.RunAsync(
            $"""
            broker cluster health --watch --profile prod
            broker topic create t --profile prod
            echo k:hello | {Kcat} -P -K: -t t
            echo secret | broker user set bob --profile prod
            """);
        Assert.Equal("k:hello\n", await ReadAsync(site));
        await site.ExpectAsync(1, "kcat -L -m1 -b broker-1:9092");
        await site.ExpectAsync(1, $"{Kcat.Replace(" -q", "")} -L -m3 -X sasl.password=wrong", "uthentication");
        await site.ExpectAsync(1, $"{Kcat} -Ce -t t -X sasl.username=bob -X sasl.password=secret", "uthorization");

        const string Get = "curl -s -w ' %{http_code}' --cacert prod/ca.crt https://broker-1:8080";
        await site.ExpectAsync(0, $"{Get}/", "<html", " 200");
        await site.ExpectAsync(0, $"{Get}/api/v1/topics", " 401");
        await site.ExpectAsync(0, $"{Get}/api/v1/topics -u admin:$(cat prod/admin.password)", "\"t\"", " 200");
        Assert.Equal(
            "root:broker,750\nroot:broker,640\nroot:broker,640\nbroker:broker,700\n",
            await site.RunAsync(
                "ssh broker-1 stat -c %U:%G,%a /etc/broker /etc/broker/{broker.pem,admin.password} /var/lib/broker"));
    }
}
