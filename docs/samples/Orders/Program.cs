using System.CommandLine;
using Orders;

Option<int> orders = new("--orders")
{
    Description = "Orders in the burst",
    DefaultValueFactory = _ => 2000,
    Recursive = true,
};
Option<double> rate = new("--rate")
{
    Description = "Payments per second of each worker",
    DefaultValueFactory = _ => 40,
    Recursive = true,
};
Option<bool> child = new("--child") { Description = "Exit when standard input closes" };
Argument<string> folder = new("database-folder");
Command setup = new("create-databases", "Create the two databases") { folder };
setup.SetAction((parsed, token) => Shop.CreateDatabasesAsync(parsed.GetValue(folder)!, token));
Command audit = new("audit", "Wait for all payments and check them") { folder };
audit.SetAction((parsed, token) => Audit.RunAsync(parsed.GetValue(folder)!, parsed.GetValue(orders), token));
setup.Hidden = audit.Hidden = true;
Option<string> url = new("--url")
{
    Description = "Where to listen; http://unix:/PATH is a Unix socket",
    DefaultValueFactory = _ => "http://localhost:5080",
};
Option<bool> noOutbox = new("--no-outbox") { Description = "Save and then publish, which loses orders in a crash" };
Command api = new("api", "Take orders over HTTP, and save them in the PostgreSQL database of PGHOST") { url, noOutbox };
api.SetAction((parsed, token) => OrderApi.RunAsync(parsed.GetValue(url)!, !parsed.GetValue(noOutbox), token));
RootCommand demo = new("Pay each order once while the order service, a worker and a broker are killed")
{
    orders, rate, api, setup, audit,
    Service("order-service", orders, OrderService.RunAsync),
    Service("worker", rate, PaymentWorker.RunAsync),
};
demo.SetAction((parsed, token) => Shop.RunAsync(parsed.GetValue(orders), parsed.GetValue(rate), token));

ParseResult command = demo.Parse(args);
if (command.Errors.Count > 0 || command.GetValue(orders) < 1 || command.GetValue(rate) is not > 0)
{
    Console.Error.WriteLine(command.Errors is [var error, ..] ? error.Message : "--orders and --rate must be positive");
    return 2;
}

return await command.InvokeAsync(new() { ProcessTerminationTimeout = TimeSpan.FromSeconds(30) });

Command Service<T>(string name, Option<T> option, Func<string, T, CancellationToken, Task> run)
{
    Command service = new(name, "Run one service") { folder, child };
    service.Hidden = true;
    service.SetAction((parsed, token) => Task.WhenAny(
        parsed.GetValue(child)
            ? Task.Run(Console.In.ReadToEnd, token)
            : Task.Delay(Timeout.Infinite, CancellationToken.None),
        run(parsed.GetValue(folder)!, parsed.GetValue(option)!, token)).Unwrap());
    return service;
}
