// The tabs of the pages of settings.
import { links } from '../shared/widgets.js';

const tabs = [['Nodes', 'settings'], ['Defaults', 'defaults'], ['Limits', 'limits']];

/** @param {string} current */
export const settingsTabs = current =>
    links('tabs', 'Kinds of settings', tabs.map(([title, path]) => [title, `/console/${path}`, path === current]));
