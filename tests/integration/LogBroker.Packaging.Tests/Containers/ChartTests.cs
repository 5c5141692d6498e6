using k8s.Models;

namespace LogBroker.Packaging.Tests;

/// <summary>Tests what the Helm chart renders and rejects, and runs its pods.</summary>
[Collection(PackagesDefinition.Name)]
public sealed class ChartTests(PackagesFixture packages)
{
    private const string Secured = "tls.secret=log-tls-{id}";

    [HeavyFact]
    public async Task Helm_lint_passes() =>
        (await DeployTool.HelmAsync("lint", "--strict", Release.Chart, "--set", "image.repository=logbroker,insecure=true")).MustSucceed();

    [HeavyTheory]
    [InlineData("nodes=3", "set tls.secret")]
    [InlineData("insecure=true,tls.secret=log", "exclude each other")]
    [InlineData("insecure=true,image.repository=", "image.repository is empty")]
    [InlineData("insecure=true,nodes=2", "nodes")]
    [InlineData("insecure=true,replicas=5", "replicas")]
    [InlineData("insecure=true,config.node:id=7", "node:id, which the chart sets itself")]
    [InlineData("tls.secret=log,nodes=5,previousNodes=3", "set tls.adminSecret")]
    [InlineData("insecure=true,nodes=3,previousNodes=1", "needs singleNodeCluster=true")]
    [InlineData("insecure=true,nodes=1,previousNodes=3", "needs singleNodeCluster=true")]
    [InlineData("tls.secret=log,external.host=log.example", "external address of its own")]
    [InlineData("tls.secret=log,external.host=log-{id}.example,external.type=NodePort", "external address of its own")]
    [InlineData("insecure=true,external.host=log-{id}.example", "set external.sourceRanges")]
    [InlineData("insecure=true,consoleNode=4", "one of the 3 nodes")]
    [InlineData("insecure=true,archive.secret=aws", "need archive.url")]
    [InlineData("insecure=true,archive.url=/var/lib/logbroker/archive", "url")]
    public async Task Values_that_cannot_work_are_refused(string values, string reason)
    {
        Command refused = await Release.TemplateAsync(values);
        Assert.NotEqual(0, refused.ExitCode);
        Assert.Contains(reason, refused.Error, StringComparison.Ordinal);
    }

    /// <summary>Other brokers' charts waited for a first pod that could not be ready alone, or hid the pods from each other.</summary>
    [HeavyFact]
    public async Task Nodes_start_together_find_each_other_before_they_are_ready_and_leave_one_by_one()
    {
        Release release = await Release.RenderAsync("insecure=true,nodes=5");
        Assert.Equal("Parallel", release.Nodes.Spec.PodManagementPolicy);
        V1Service names = release.Objects.OfType<V1Service>().Single(service => service.Name() == release.Nodes.Spec.ServiceName);
        Assert.True(names.Spec is { ClusterIP: "None", PublishNotReadyAddresses: true });
        V1PodDisruptionBudget budget = release.Objects.OfType<V1PodDisruptionBudget>().Single();
        Assert.Equal("1", budget.Spec.MaxUnavailable.Value);
        Assert.All(
            [names.Spec.Selector, release.Service("log").Spec.Selector, budget.Spec.Selector.MatchLabels],
            selector => Assert.Equal(release.Nodes.Spec.Template.Metadata.Labels, selector));
        Assert.Empty(release.Objects.OfType<V1Job>());
        Assert.Equal(604_890, release.Nodes.Spec.Template.Spec.TerminationGracePeriodSeconds);
        Assert.Equal(90, release.Container.LivenessProbe.TerminationGracePeriodSeconds);
    }

    /// <summary>Without the field, a deleted pod comes back with the old values until the update reaches it (kubernetes#96218).</summary>
    [HeavyFact]
    public async Task An_update_applies_to_every_pod_that_is_created() =>
        Assert.Equal(0, (await Release.RenderAsync("insecure=true")).Nodes.Spec.UpdateStrategy.RollingUpdate?.Partition);

    /// <summary>A namespace with a quota admits only containers with limits, and annotations choose a mesh's sidecar.</summary>
    [HeavyFact]
    public async Task The_resize_job_has_the_resources_and_annotations_of_the_nodes()
    {
        Release release =
            await Release.RenderAsync("insecure=true,nodes=5,previousNodes=3,resources.limits.memory=2Gi,podAnnotations.mesh=enabled");
        V1PodTemplateSpec job = release.Objects.OfType<V1Job>().Single().Spec.Template;
        Assert.Equal("enabled", job.Metadata.Annotations["mesh"]);
        Assert.All(job.Spec.InitContainers.Concat(job.Spec.Containers), step =>
        {
            Assert.Equal("2Gi", step.Resources.Limits["memory"].ToString());
            Assert.Equal(release.Container.Resources.Requests, step.Resources.Requests);
        });
    }

    /// <summary>Flux appends a revision to the version. The second version would be truncated after its dot.</summary>
    [HeavyTheory]
    [InlineData("1.2.3+4f9c2ab07d1e")]
    [InlineData("1.2.3-rc.1+0123456789abcdef0123456789abcdef012345678.1")]
    public async Task Any_chart_version_gives_valid_labels(string version)
    {
        string directory = packages.NewDirectory();
        (await DeployTool.HelmAsync("package", Release.Chart, "--version", version, "--app-version", version, "--destination", directory))
            .MustSucceed();
        Release release = await Release.RenderAsync("insecure=true,nodes=5,previousNodes=3", Directory.GetFiles(directory).Single());
        Assert.StartsWith("logbroker-1.2.3", release.Nodes.GetLabel("helm.sh/chart"), StringComparison.Ordinal);
        Assert.All(
            release.Objects.Cast<IMetadata<V1ObjectMeta>>().SelectMany(rendered => rendered.Labels().Values),
            value => Assert.Matches("^[A-Za-z0-9]([-_.A-Za-z0-9]{0,61}[A-Za-z0-9])?$", value));
    }

    [HeavyFact]
    public async Task The_ingress_and_each_external_service_lead_to_one_node_on_ports_that_a_mesh_understands()
    {
        const string Index = "apps.kubernetes.io/pod-index";
        Release release = await Release.RenderAsync($"{Secured},ingress.host=console.example,ingress.tlsSecret=web,consoleNode=3,"
            + "external.host=log.example,external.type=NodePort,external.grpcPort=3070{id},external.kafkaPort=3090{id}");
        V1IngressRule rule = release.Objects.OfType<V1Ingress>().Single().Spec.Rules.Single();
        Assert.Equal("3", release.Service(rule.Http.Paths.Single().Backend.Service.Name).Spec.Selector[Index]);
        Assert.Contains(rule.Host, release.EnvironmentOf(3)["LOGBROKER__Console__AllowedHosts"].Split(','));

        V1ServiceSpec second = release.Service("log-2-external").Spec;
        Assert.Equal("2", second.Selector[Index]);
        Assert.Equal([30702, 30902], second.Ports.Select(port => port.NodePort));
        Assert.Equal("external://log.example:30902", release.EnvironmentOf(2)["LOGBROKER__Listeners__AdvertisedKafka"]);
        Assert.All(release.Objects.OfType<V1Service>().SelectMany(service => service.Spec.Ports), port =>
        {
            Assert.Equal(port.Port == 7080 ? "https" : "tcp", port.AppProtocol ?? port.Name.Split('-')[0]);
            Assert.Contains(port.TargetPort.Value, release.Container.Ports.Select(own => own.Name));
        });
    }

    /// <summary>Acts as Helm and the StatefulSet would: runs the job, changes the number of pods, then restarts after the hook.</summary>
    [HeavyTheory]
    [InlineData(1, 3)]
    [InlineData(3, 5)]
    public async Task Changing_nodes_grows_and_shrinks_the_cluster_under_a_client_from_outside(int few, int many)
    {
        Assert.SkipWhen(few > 1 && TestEffort.Factor < 3, $"runs only with {TestEffort.Variable}=3 or more");
        const string Values = Secured + ",singleNodeCluster=true,tls.adminSecret=admin,external.host=log-{id}.example";
        Release large = await Release.RenderAsync($"{Values},nodes={many},previousNodes={few}");
        Release small = await Release.RenderAsync($"{Values},nodes={few},previousNodes={many}");
        ContainerSpec image = await (await packages.ImageAsync()).SpecAsync(packages.NewDirectory());
        string certificates = packages.NewDirectory();
        await CreateCertificatesAsync(large, certificates, image.User);
        string admin = Path.Combine(certificates, "admin");
        await using var network = await Network.CreateAsync(packages.NewDirectory());
        string clientHost = await network.AddHostAsync();
        ContainerSpec client = image.With("LOGBROKER_SERVERS=log-1.example:17070", "LOGBROKER_TLS_DIR=/admin");
        async Task<Command> Logbroker(params string[] args) =>
            (await network.RunAsync(clientHost, client.Client(args) with { Mounts = [(admin, "/admin")] })).MustSucceed();

        var pods = new Dictionary<int, (string Host, ContainerSpec Spec, Container Container)>();
        string volumes = packages.NewDirectory();
        async Task StartAsync(Release release, IEnumerable<int> ordinals)
        {
            foreach (int id in ordinals)
            {
                string host = await network.AddHostAsync();
                ContainerSpec spec = await release.PodAsync(image, id, Path.Combine(volumes, $"{id}"), SecretsIn(certificates));
                network.Name(release.HostOf(id), host);
                network.Name($"log-{id}.example", host);
                pods[id] = (host, spec, network.Start(host, spec));
            }

            network.Name(Release.ServiceHost, pods[1].Host);
            await Logbroker("cluster", "health", "--wait-healthy");
        }

        await StartAsync(small, small.Ordinals);
        await MainJob.DoAsync(Logbroker);
        foreach (Release release in (Release[])[large, small])
        {
            if (release == small && few == 1)
            {
                await Logbroker("cluster", "reassign", "--replicas", "1", "--apply", "--wait"); // the partitions grew with the cluster
            }

            foreach (ContainerSpec step in release.JobSteps(image, admin))
            {
                (await network.RunAsync(clientHost, step.With("LOGBROKER_TIMEOUT=2m"))).MustSucceed();
            }

            await StartAsync(release, release.Ordinals[few..]);
            await Logbroker("cluster", "reassign", "--apply", "--wait");
            string[] hook = [.. release.Container.Lifecycle.PreStop.Exec.Command];
            (await network.RunAsync(pods[1].Host, pods[1].Spec with { Command = hook })).MustSucceed();
            await pods[1].Container.StopAsync();
            await StartAsync(release, [1]);
            string nodes = (await Logbroker("cluster", "nodes")).Output;
            Assert.Equal(release.Ordinals, large.Ordinals.Where(id => nodes.Contains($"log-{id}.example:17070", StringComparison.Ordinal)));
            await MainJob.ReadAsync(Logbroker);
        }
    }

    /// <summary>
    /// An upgrade once turned a single node into a cluster, which a rollback cannot start. Reused values lack the new sections.
    /// </summary>
    [HeavyFact]
    public async Task A_single_node_with_the_values_of_an_older_chart_stays_a_single_node()
    {
        Release release =
            await Release.RenderAsync("insecure=true,nodes=1,external=null,ingress=null,consoleNode=null,archive=null,serviceAccount=null");
        Assert.DoesNotContain(release.EnvironmentOf(1), variable => variable.Key.Contains("__Cluster__", StringComparison.Ordinal));
    }

    [HeavyFact]
    public async Task A_single_node_with_all_further_values_has_a_valid_configuration()
    {
        Release release = await Release.RenderAsync(
            "insecure=true,nodes=1,ipv6=true,antiAffinity=preferred,consoleHosts={log.example},config.Storage:SegmentBytes=1073741824,"
            + "env[0].name=TZ,env[0].value=UTC,nodeSelector.disk=ssd,tolerations[0].key=log,priorityClassName=high,podLabels.team=shop,"
            + "podAnnotations.note=text,image.pullSecrets={pull},storage.className=fast,singleNodeCluster=true,schemaRegistry=true,"
            + "archive.url=s3://logs/shop,archive.endpoint=http://minio.example:9000,archive.region=home,archive.secret=aws,"
            + "serviceAccount.annotations.role=archiver");
        V1ServiceAccount account = release.Objects.OfType<V1ServiceAccount>().Single();
        Assert.Equal((account.Name(), "archiver"), (release.Nodes.Spec.Template.Spec.ServiceAccountName, account.GetAnnotation("role")));
        Assert.Equal("aws", release.Container.EnvFrom.Single().SecretRef.Name);
        Assert.Equal("s3://logs/shop", release.EnvironmentOf(1)["LOGBROKER__Archive__Url"]);
        Assert.Empty(release.Objects.OfType<V1PodDisruptionBudget>());
        Assert.Single(release.Objects.OfType<V1Service>(), service => service.Spec.Ports.Any(port => port.Port == 8081));
        Assert.Equal("*:8081", release.EnvironmentOf(1).Single(variable => variable.Key == "LOGBROKER__Listen__Registry").Value);
        Assert.Equal("ssd", release.Nodes.Spec.Template.Spec.NodeSelector["disk"]);
        (string, string?)[] environment = [.. release.EnvironmentOf(1).Select(variable => (variable.Key, (string?)variable.Value))];
        string logbrokerd = Path.Combine(packages.Unpacked, "logbrokerd");
        string secret = Path.Combine(packages.NewDirectory(), "secret");
        await File.WriteAllBytesAsync(secret, release.Objects.OfType<V1Secret>().Single().Data["secret"]);
        string[] validate = ["config", "validate", "--peer-secret-file", secret];
        (await Command.RunAsync(logbrokerd, validate, packages.Root, Command.Deadline, environment)).MustSucceed();
    }

    /// <summary>Other clusters kept dialing the old address of a pod, or never met again after all pods had moved.</summary>
    [HeavyTheory]
    [InlineData(Secured, 1)]
    [InlineData("insecure=true", 3)]
    public async Task Three_pods_form_a_cluster_and_come_back_at_other_addresses(string values, int moved)
    {
        Assert.SkipWhen(values != Secured && TestEffort.Factor < 3, $"runs only with {TestEffort.Variable}=3 or more");
        Release release = await Release.RenderAsync(values);
        ContainerSpec image = await (await packages.ImageAsync()).SpecAsync(packages.NewDirectory());
        string certificates = packages.NewDirectory();
        ContainerSpec client = image.With($"LOGBROKER_SERVERS={Release.ServiceHost}:7070");
        if (values == Secured)
        {
            await CreateCertificatesAsync(release, certificates, image.User);
            client = client.With("LOGBROKER_TLS_DIR=/admin") with { Mounts = [(Path.Combine(certificates, "admin"), "/admin")] };
        }

        await using var network = await Network.CreateAsync(packages.NewDirectory());
        string clientHost = await network.AddHostAsync();
        Task<Command> Logbroker(params string[] args) => network.RunAsync(clientHost, client.Client(args));
        async Task<bool> PassesAsync(V1Probe probe, string host) => (await CurlAsync(network, release.UrlOf(probe, host))).ExitCode == 0;

        var pods = new List<(int Ordinal, string Host, ContainerSpec Spec, Container Container)>();
        foreach (int ordinal in release.Ordinals)
        {
            string host = await network.AddHostAsync();
            ContainerSpec spec = await release.PodAsync(image, ordinal, packages.NewDirectory(), SecretsIn(certificates));
            pods.Add((ordinal, host, spec, network.Start(host, spec)));
        }

        // A pod starts before its DNS name exists. Until then it must count as alive but not ready.
        await Task.WhenAll(pods.Select(pod => pod.Container.WaitUntilReadyAsync()));
        await Wait.UntilAsync(() => PassesAsync(release.Container.StartupProbe, pods[0].Host), Command.Deadline);
        Assert.True(await PassesAsync(release.Container.LivenessProbe, pods[0].Host));
        Assert.False(await PassesAsync(release.Container.ReadinessProbe, pods[0].Host));
        pods.ForEach(pod => network.Name(release.HostOf(pod.Ordinal), pod.Host));
        network.Name(Release.ServiceHost, pods[1].Host);
        foreach (var pod in pods)
        {
            await Wait.UntilAsync(() => PassesAsync(release.Container.ReadinessProbe, pod.Host), Command.Deadline);
        }

        (await network.RunAsync(pods[0].Host, pods[0].Spec with { Command = ["logbrokerd", "probe", "live"] })).MustSucceed();
        await MainJob.DoAsync(Logbroker);
        string console = new Uri(new Uri(release.UrlOf(release.Container.LivenessProbe, pods[0].Host)), "/").ToString();
        Command page = await CurlAsync(network, console, "--header", "Accept: text/html", "--header", "Host: " + Release.ServiceHost);
        Assert.Contains("<html", page.MustSucceed().Output, StringComparison.Ordinal);

        Assert.Contains("leaderships handed over", await pods[0].Container.StopAsync(), StringComparison.Ordinal);
        await Task.WhenAll(pods[1..moved].Select(pod => pod.Container.StopAsync()));
        foreach (var pod in pods[..moved])
        {
            string newHost = await network.AddHostAsync();
            await network.Start(newHost, pod.Spec).WaitUntilReadyAsync();
            network.Name(release.HostOf(pod.Ordinal), newHost);
            network.Name(Release.ServiceHost, newHost);
        }

        (await Logbroker("cluster", "health", "--wait-healthy")).MustSucceed();
        await MainJob.ReadAsync(Logbroker);
    }

    private static Func<string, string, byte[]> SecretsIn(string certificates) =>
        (name, key) => File.ReadAllBytes(Path.Combine(certificates, "node-" + name[^1], key));

    /// <summary>Like the kubelet, it does not check certificates.</summary>
    private static Task<Command> CurlAsync(Network network, string url, params string[] options) =>
        network.RunAsync(["curl", "--fail", "--location", "--insecure", "--noproxy", "*", .. options, url]);

    /// <summary>As docs/operations/containers.md says.</summary>
    private async Task CreateCertificatesAsync(Release release, string directory, string clientUser)
    {
        string[] aliases =
            [.. release.Ordinals.SelectMany(id => (string[])[$"--alias={id}@{Release.ServiceHost}", $"--alias={id}@log-{id}.example"])];
        await Command.OutputAsync(
            Path.Combine(packages.Unpacked, "logbroker"),
            ["certs", "create", "--out", directory, "--nodes", string.Join(',', release.Ordinals.Select(release.HostOf)), .. aliases]);
        await Command.OutputAsync("chown", "-R", clientUser, Path.Combine(directory, "admin"));
    }
}
