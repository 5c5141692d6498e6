using System.Text.RegularExpressions;
using k8s;
using k8s.Models;

namespace LogBroker.Packaging.Tests;

/// <summary>Renders the chart with Helm, and derives the containers that Kubernetes would start.</summary>
internal sealed class Release
{
    private const string Name = "log";
    private const string Namespace = "shop";

    private Release(List<object> objects) => Objects = objects;

    internal static string Chart => Command.InRepository("deploy/helm/logbroker");

    /// <summary>The bootstrap address for clients.</summary>
    internal static string ServiceHost => $"{Name}.{Namespace}.svc.cluster.local";

    internal List<object> Objects { get; }

    internal V1StatefulSet Nodes => Objects.OfType<V1StatefulSet>().Single();

    internal V1Container Container => Nodes.Spec.Template.Spec.Containers.Single();

    internal int[] Ordinals => [.. Enumerable.Range(Nodes.Spec.Ordinals.Start!.Value, Nodes.Spec.Replicas!.Value)];

    internal static Task<Command> TemplateAsync(string values, string? chart = null) =>
        DeployTool.HelmAsync("template", Name, chart ?? Chart, "--namespace", Namespace, "--set", "image.repository=logbroker," + values);

    /// <summary>Renders the chart. A field that the Kubernetes API does not have is an error.</summary>
    internal static async Task<Release> RenderAsync(string values, string? chart = null) =>
        new(KubernetesYaml.LoadAllFromString((await TemplateAsync(values, chart)).MustSucceed().Output, strict: true));

    internal V1Service Service(string name) => Objects.OfType<V1Service>().Single(service => service.Name() == name);

    /// <summary>The containers of the job in the order in which they run, with a directory in place of its Secret.</summary>
    internal IEnumerable<ContainerSpec> JobSteps(ContainerSpec image, string secret)
    {
        V1PodSpec pod = Objects.OfType<V1Job>().Single().Spec.Template.Spec;
        return pod.InitContainers.Concat(pod.Containers).Select(step => image.With(step.Env.Select(v => $"{v.Name}={v.Value}")) with
        {
            Command = [.. step.Command],
            Mounts = [(secret, step.VolumeMounts.Single().MountPath)],
        });
    }

    /// <summary>The name that the cluster's DNS gives a pod.</summary>
    internal string HostOf(int ordinal) => $"{Nodes.Name()}-{ordinal}.{Nodes.Spec.ServiceName}.{Namespace}.svc.cluster.local";

    /// <summary>A pod's container, with new volumes below <paramref name="directory"/>.</summary>
    /// <param name="image">The image's default settings.</param>
    /// <param name="ordinal">Which pod.</param>
    /// <param name="directory">An empty directory.</param>
    /// <param name="secrets">The bytes of a key of a Secret that the chart does not make.</param>
    internal async Task<ContainerSpec> PodAsync(ContainerSpec image, int ordinal, string directory, Func<string, string, byte[]> secrets)
    {
        V1PodSpec pod = Nodes.Spec.Template.Spec;
        foreach (V1Volume volume in pod.Volumes ?? [])
        {
            foreach (V1SecretProjection secret in volume.Projected.Sources.Select(source => source.Secret))
            {
                V1Secret? own = Objects.OfType<V1Secret>().SingleOrDefault(made => made.Name() == secret.Name);
                foreach (V1KeyToPath item in secret.Items)
                {
                    string file = Path.Combine(directory, volume.Name, item.Path);
                    Directory.CreateDirectory(Path.GetDirectoryName(file)!);
                    await File.WriteAllBytesAsync(file, own?.Data[item.Key] ?? secrets(secret.Name, item.Key));
                    await Command.OutputAsync("chmod", Convert.ToString(volume.Projected.DefaultMode!.Value, 8), file);
                }
            }
        }

        // As with the kubelet, root owns the volumes, and the pod has access through its group.
        string claim = Path.Combine(directory, Nodes.Spec.VolumeClaimTemplates.Single().Name());
        Directory.CreateDirectory(Path.Combine(claim, "lost+found"));
        await Command.OutputAsync("chgrp", "-R", $"{pod.SecurityContext.FsGroup}", directory);
        await Command.OutputAsync("chmod", "2775", claim);
        Assert.True(Container is { Command: null, Args: null, SecurityContext.ReadOnlyRootFilesystem: true });
        return image.With(EnvironmentOf(ordinal).Select(variable => $"{variable.Key}={variable.Value}")) with
        {
            User = $"{pod.SecurityContext.RunAsUser}:{pod.SecurityContext.RunAsGroup}",
            Mounts = [.. Container.VolumeMounts.Select(mount => (Path.Combine(directory, mount.Name), mount.MountPath))],
        };
    }

    /// <summary>The request that the kubelet sends to probe the pod at this address.</summary>
    internal string UrlOf(V1Probe probe, string address)
    {
        int port = Container.Ports.Single(port => port.Name == probe.HttpGet.Port.Value).ContainerPort;
        return $"{probe.HttpGet.Scheme}://{address}:{port}{probe.HttpGet.Path}";
    }

    /// <summary>A variable may refer to those before it, as $(NAME).</summary>
    internal Dictionary<string, string> EnvironmentOf(int ordinal)
    {
        var fields = new Dictionary<string, string>
        {
            ["metadata.name"] = $"{Nodes.Name()}-{ordinal}",
            ["metadata.labels['apps.kubernetes.io/pod-index']"] = $"{ordinal}",
        };
        var variables = new Dictionary<string, string>();
        foreach (V1EnvVar variable in Container.Env)
        {
            variables[variable.Name] = variable.ValueFrom is { } from
                ? fields[from.FieldRef.FieldPath]
                : Regex.Replace(variable.Value, @"\$\((\w+)\)", match => variables[match.Groups[1].Value]);
        }

        return variables;
    }
}
